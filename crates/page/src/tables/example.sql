CREATE TABLE users ( -- 10k rows
  id BIGINT PRIMARY KEY,
  name TEXT
);

CREATE TABLE posts ( -- 1M rows
  id BIGINT PRIMARY KEY,
  user_id BIGINT REFERENCES users,
  created_at TIMESTAMP,
  body TEXT,
  SHARD KEY (id)
);
