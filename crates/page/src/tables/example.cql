CREATE TABLE users ( -- 10k rows
  id bigint PRIMARY KEY,
  name text
);

CREATE TABLE posts ( -- 1M rows
  user_id bigint, -- 10k values
  created_at timestamp,
  body text,
  PRIMARY KEY (user_id, created_at)
);
