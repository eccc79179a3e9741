-- A scan follows the tokens.
CREATE TABLE k (id int PRIMARY KEY)
BEGIN BATCH INSERT INTO k (id) VALUES (1); INSERT INTO k (id) VALUES (2); INSERT INTO k (id) VALUES (3); INSERT INTO k (id) VALUES (4); INSERT INTO k (id) VALUES (5) APPLY BATCH
SELECT id FROM k => [[5], [1], [2], [4], [3]]
INSERT INTO k (id) VALUES (-1)
SELECT token(id) FROM k WHERE id IN (2, 1, -1, 2) => [[7297452126230313552], [-4069959284402364209], [-3248873570005575792]]
SELECT id FROM k WHERE token(id) > token(1) AND token(id) <= token(4) => [[2], [4]]
SELECT id FROM k WHERE token(id) > 0 AND token(id) < 0 => []
SELECT id FROM k LIMIT 2 => [[5], [1]]
SELECT count(*) FROM k LIMIT 2 => [[6]]
SELECT id FROM k WHERE id IN () => []
SELECT id FROM k LIMIT 0 !! LIMIT must be
SELECT id FROM k WHERE id != 1 !! cannot use !=
SELECT id FROM k WHERE id = null !! by null
SELECT id FROM k WHERE id = 1 AND id = 2 !! restricted twice

-- Clustering columns in both directions
CREATE TABLE c (p int, q int, a int, b text, v int, PRIMARY KEY ((p, q), a, b)) WITH CLUSTERING ORDER BY (a DESC, b ASC)
UPDATE c SET v = 1 WHERE p = 1 AND q IN (1, 2) AND a IN (1, 2, 3) AND b IN ('x', 'y')
SELECT a, b FROM c WHERE p = 1 AND q = 1 AND (a, b) > (2, 'x') => [[3, "x"], [3, "y"], [2, "y"]]
SELECT a, b FROM c WHERE p = 1 AND q = 1 AND (a, b) >= (1, 'y') AND (a) < (3) => [[2, "x"], [2, "y"], [1, "y"]]
SELECT a, b FROM c WHERE p = 1 AND q = 1 AND (a, b) IN ((1, 'x'), (3, 'y')) => [[3, "y"], [1, "x"]]
SELECT a, b FROM c WHERE p = 1 AND q = 1 AND a IN (1, 2) AND b > 'x' => [[2, "y"], [1, "y"]]
SELECT a, b FROM c WHERE p = 1 AND q = 1 ORDER BY a ASC, b DESC LIMIT 3 => [[1, "y"], [1, "x"], [2, "y"]]
SELECT b FROM c WHERE p = 1 AND q = 1 AND a = 2 ORDER BY b DESC => [["y"], ["x"]]
SELECT q, a FROM c WHERE p = 1 AND q IN (1, 2) AND b = 'x' ORDER BY a LIMIT 3 ALLOW FILTERING => [[1, 1], [2, 1], [1, 2]]
SELECT a FROM c WHERE p = 1 AND q = 1 ORDER BY a, b !! exact reverse
SELECT a FROM c WHERE p = 1 AND q = 1 ORDER BY b !! order of the PRIMARY KEY
SELECT a FROM c WHERE p = 1 !! ALLOW FILTERING
SELECT a FROM c WHERE p = 1 AND q = 1 AND b = 'x' !! ALLOW FILTERING
SELECT a FROM c WHERE p = 1 AND q = 1 AND a > 1 AND b = 'x' !! ALLOW FILTERING
SELECT a, sum(v) FROM c WHERE p = 1 AND q = 1 GROUP BY a LIMIT 2 => [[3, 2], [2, 2]]
SELECT q, a, count(*) AS n FROM c WHERE p = 1 AND q IN (1, 2) GROUP BY p, q, a PER PARTITION LIMIT 1 => [[1, 3, 2], [2, 3, 2]]
SELECT p FROM c GROUP BY p !! whole partition key
SELECT DISTINCT p FROM c !! every column of the partition key
SELECT DISTINCT p, q, a FROM c !! only the partition key
DELETE FROM c WHERE p = 1 AND q = 1 AND (a, b) > (1, 'x') AND (a, b) <= (3, 'x')
SELECT a, b FROM c WHERE p = 1 AND q = 1 => [[3, "y"], [1, "x"]]
DELETE FROM c WHERE p = 1 AND q = 2 AND a IN (1, 3)
SELECT a, b FROM c WHERE p = 1 AND q = 2 => [[2, "x"], [2, "y"]]
DELETE FROM c WHERE p = 1 AND q = 2 AND b = 'x' !! cannot be restricted by b

-- Indexes
CREATE TABLE i (id int PRIMARY KEY, n int, w int, tags set<text>, m map<text, int>)
INSERT INTO i (id, n, w, tags, m) VALUES (1, 10, 1, {'a'}, {'k': 1})
INSERT INTO i (id, n, w, tags, m) VALUES (2, 20, 1, {'b'}, {'k': 2})
CREATE INDEX ON i (n)
CREATE INDEX ON i (tags)
CREATE INDEX ON i (ENTRIES(m))
SELECT id FROM i WHERE tags CONTAINS 'b' => [[2]]
SELECT id FROM i WHERE m['k'] = 1 => [[1]]
SELECT id FROM i WHERE m CONTAINS KEY 'k' !! ALLOW FILTERING
SELECT id FROM i WHERE n > 10 !! ALLOW FILTERING
SELECT id FROM i WHERE n = 10 AND tags CONTAINS 'a' !! ALLOW FILTERING
SELECT id FROM i WHERE tags = {'a'} ALLOW FILTERING !! Use CONTAINS
CREATE INDEX again ON i (n) !! already covers
ALTER TABLE i DROP n !! depends on n
DROP INDEX i_n_idx
CREATE INDEX ON i (n) USING 'sai'
CREATE CUSTOM INDEX ON i (w) USING 'StorageAttachedIndex'
SELECT id FROM i WHERE n > 10 AND w = 1 => [[2]]
CONSISTENCY SERIAL
SELECT n FROM i WHERE id = 1 => [[10]]
SELECT n FROM i !! one partition
DELETE FROM i WHERE id = 1 !! level for reads
