-- 900 calls
SELECT vars FROM session WHERE sess_id = ?;
-- 500 calls
SELECT uid, flags FROM cache_messages WHERE user_id = ? AND mailbox = ? AND uid IN (?, ?, ?);
-- 100 calls
SELECT * FROM users WHERE username = ? AND mail_host = ?;
-- 100 calls
SELECT contact_id, name FROM contacts WHERE user_id = ? AND del = 0 ORDER BY changed DESC LIMIT 10;
-- 100 calls
SELECT g.name FROM contactgroupmembers m JOIN contactgroups g ON g.contactgroup_id = m.contactgroup_id WHERE m.contact_id = ?;
UPDATE users SET logins = logins + 1 WHERE user_id = ?;
UPDATE contacts SET del = ?, changed = NOW() WHERE user_id = ? AND contact_id = ?;
UPDATE contacts SET name = ? WHERE contact_id IN (?, ?);
UPDATE contactgroups SET name = ? WHERE contactgroup_id = ?;
INSERT INTO contactgroupmembers (contactgroup_id, contact_id) VALUES (?, ?);
DELETE FROM contacts WHERE contact_id = ?;
DELETE FROM contactgroups WHERE contactgroup_id = ?;
DELETE FROM users WHERE user_id = ?;
