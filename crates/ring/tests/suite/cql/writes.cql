-- A TTL belongs to each cell, and to the row marker.
CREATE TABLE t (id int PRIMARY KEY, a text, b text)
INSERT INTO t (id, a) VALUES (1, 'short') USING TTL 2 AND TIMESTAMP 7
INSERT INTO t (id, a) VALUES (2, 'short') USING TTL 2
UPDATE t USING TTL 100 SET b = 'long' WHERE id = 2
SELECT ttl(a), ttl(b), writetime(a) FROM t WHERE id = 1 => [[2, null, 7]]
wait 2
SELECT id, a, b, ttl(b) FROM t => [[2, null, "long", 98]]
INSERT INTO t (id, a) VALUES (1, 'older') USING TIMESTAMP 6
SELECT a FROM t WHERE id = 1 => []
UPDATE t USING TTL -1 SET a = 'x' WHERE id = 1 !! A TTL must be
UPDATE t SET a = 'x', a = 'y' WHERE id = 1 !! set twice
INSERT INTO t (id, id) VALUES (1, 1) !! twice
INSERT INTO t (id, a) VALUES (1) !! 2 columns
ALTER TABLE t WITH default_time_to_live = 50
UPDATE t SET a = 'x' WHERE id = 3
UPDATE t USING TTL 0 SET b = 'x' WHERE id = 3
SELECT ttl(a), ttl(b) FROM t WHERE id = 3 => [[50, null]]

-- Ties compare bytes, in which -1 is greater than 1.
CREATE TABLE tie (id int PRIMARY KEY, n int)
BEGIN BATCH UPDATE tie SET n = -1 WHERE id = 1; UPDATE tie SET n = 1 WHERE id = 1; APPLY BATCH
SELECT n FROM tie => [[-1]]

-- Collections
CREATE TABLE c (id int PRIMARY KEY, l list<int>, s set<int>, m map<int, text>)
UPDATE c SET l = [1, 2] + l, s += {3, -1}, m = {1: 'a', 2: 'b', 3: 'c'} WHERE id = 1
BEGIN BATCH UPDATE c SET l = l + [3] WHERE id = 1; UPDATE c SET l = l + [4], m = m - {1}, m[2] = null WHERE id = 1; APPLY BATCH
UPDATE c SET l = [-1, 0] + l WHERE id = 1
SELECT l, s, m, m[3] FROM c => [[[-1, 0, 1, 2, 3, 4], [-1, 3], {"3": "c"}, "c"]]
SELECT l[0] FROM c !! whole list
UPDATE c SET s = s + {null} WHERE id = 1 !! cannot contain null
UPDATE c SET l = {1} WHERE id = 1 !! not a value of the type list<int>
UPDATE c SET l[0] = 1 WHERE id = 2 !! no element
UPDATE c SET s = {9} WHERE id = 1 IF m[3] = 'c' AND l[0] < 0 AND s CONTAINS 3 => [[true]]
UPDATE c SET l[0] = 5 WHERE id = 1 IF s = {9} => [[true]]
DELETE s, m FROM c WHERE id = 1
SELECT * FROM c => [[1, [5, 0, 1, 2, 3, 4], null, null]]

-- Static columns and conditions
CREATE TABLE s (p int, c int, shared int STATIC, v int, PRIMARY KEY (p, c))
INSERT INTO s (p, c, shared, v) VALUES (1, 1, 5, 1)
UPDATE s SET shared = 6 WHERE p = 1 AND c = 1 !! static columns alone
UPDATE s SET v = 2 WHERE p = 1 AND c = 1 IF v IN (0, 2) => [[false, 1]]
UPDATE s SET v = 2 WHERE p = 1 AND c = 1 IF v != 0 AND shared = 5 => [[true]]
UPDATE s SET v = 2 WHERE p = 1 AND c = 9 IF v > 0 => [[false, null]]
UPDATE s SET v = 2 WHERE p = 1 AND c = 1 IF c = 1 !! cannot test a PRIMARY KEY
BEGIN BATCH UPDATE s SET v = 3 WHERE p = 1 AND c = 1 IF v = 0; APPLY BATCH => [[false, 1, 1, 2]]
DELETE FROM s WHERE p = 1 IF EXISTS !! whole PRIMARY KEY
DELETE FROM s WHERE p = 1 AND c = 1
SELECT * FROM s => [[1, null, 5, null]]
SELECT * FROM s WHERE p = 1 AND c > 0 => []
DELETE FROM s WHERE p = 1
SELECT * FROM s => []

-- Counters
CREATE TABLE n (p int, c int, total counter STATIC, hits counter, PRIMARY KEY (p, c))
BEGIN COUNTER BATCH UPDATE n SET hits = hits + 2, total = total + 2 WHERE p = 1 AND c IN (1, 2); UPDATE n SET hits -= 5 WHERE p = 1 AND c = 1; APPLY BATCH
UPDATE n SET hits = hits + 1 WHERE p = 1 AND c = 2
SELECT c, total, hits FROM n => [[1, 2, -3], [2, 2, 3]]
DELETE FROM n WHERE p = 1 AND c = 1
SELECT sum(hits) FROM n => [[3]]
BEGIN BATCH UPDATE n SET hits = hits + 1 WHERE p = 1 AND c = 1; APPLY BATCH !! COUNTER BATCH
BEGIN COUNTER BATCH UPDATE t SET a = 'x' WHERE id = 1; APPLY BATCH !! COUNTER BATCH
UPDATE n USING TTL 5 SET hits = hits + 1 WHERE p = 1 AND c = 1 !! counters cannot
BEGIN BATCH USING TIMESTAMP 1 DELETE FROM t USING TIMESTAMP 2 WHERE id = 1; APPLY BATCH !! its own
BEGIN BATCH SELECT * FROM t; APPLY BATCH !! Syntax error
BEGIN BATCH APPLY BATCH
