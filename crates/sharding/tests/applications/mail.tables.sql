CREATE TABLE users ( -- 200k rows
  user_id INT UNSIGNED PRIMARY KEY, username VARCHAR(128), logins INT,
  mail_host VARCHAR(128), -- 3 values
  UNIQUE KEY (username, mail_host)
);
CREATE TABLE cache_messages ( -- 40M rows
  user_id INT UNSIGNED,
  mailbox VARCHAR(255), -- 8 values
  uid INT UNSIGNED, flags INT, PRIMARY KEY (user_id, mailbox, uid),
  FOREIGN KEY (user_id) REFERENCES users (user_id) ON DELETE CASCADE
);
CREATE TABLE contacts ( -- 8M rows
  contact_id INT UNSIGNED PRIMARY KEY, user_id INT UNSIGNED, changed DATETIME, del TINYINT(1) DEFAULT 0, name VARCHAR(128),
  FOREIGN KEY (user_id) REFERENCES users (user_id) ON DELETE CASCADE
);
CREATE TABLE contactgroups ( -- 400k rows
  contactgroup_id INT UNSIGNED PRIMARY KEY, user_id INT UNSIGNED, del TINYINT(1) DEFAULT 0, name VARCHAR(128),
  kind ENUM('own', 'shared', 'public'), position SMALLINT, color TINYINT UNSIGNED,
  FOREIGN KEY (user_id) REFERENCES users (user_id) ON DELETE CASCADE
);
CREATE TABLE contactgroupmembers ( -- 3M rows
  contactgroup_id INT UNSIGNED, contact_id INT UNSIGNED, PRIMARY KEY (contactgroup_id, contact_id),
  FOREIGN KEY (contact_id) REFERENCES contacts (contact_id) ON DELETE CASCADE,
  FOREIGN KEY (contactgroup_id) REFERENCES contactgroups (contactgroup_id) ON DELETE CASCADE
);
CREATE TABLE session (sess_id VARCHAR(128) PRIMARY KEY, vars TEXT); -- 50k rows
