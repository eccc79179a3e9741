CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}
CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}
CREATE TABLE t (id int PRIMARY KEY, a int)
CREATE TABLE shop.t (id int, b int, PRIMARY KEY (id),) WITH comment = 'another' AND gc_grace_seconds = 0
CREATE TABLE IF NOT EXISTS t (id text PRIMARY KEY)
CREATE TABLE other.t (id int PRIMARY KEY) !! keyspace other does not exist
USE other !! keyspace other does not exist
INSERT INTO t (id, a) VALUES (1, 1)
USE shop
SELECT * FROM t => []
INSERT INTO t (id, b) VALUES (1, 2)

-- A column or a table that comes back is empty.
ALTER TABLE t DROP b
ALTER TABLE t ADD b text !! was dropped
ALTER TABLE t ADD (b int, z int)
ALTER TABLE t ADD z int !! already has
ALTER TABLE t RENAME id TO number
ALTER TABLE t RENAME z TO y !! Only a PRIMARY KEY
SELECT number, b, z FROM t => [[1, null, null]]
DROP TABLE t
DROP TABLE t !! does not exist
DROP TABLE IF EXISTS t
CREATE TABLE t (id int PRIMARY KEY)
SELECT * FROM t => []
INSERT INTO t (id) VALUES (1) USING TIMESTAMP 9000000000000000
TRUNCATE TABLE t
SELECT * FROM t => []

CREATE TABLE u (a int, b int) !! exactly one PRIMARY KEY
CREATE TABLE u (a int, a text, PRIMARY KEY (a)) !! already has
CREATE TABLE u (a int, PRIMARY KEY (b)) !! no such column
CREATE TABLE u (a int, b int, PRIMARY KEY (a, b)) WITH CLUSTERING ORDER BY (a DESC) !! CLUSTERING ORDER
CREATE TABLE u (a int PRIMARY KEY) WITH compaction = {'class': 'X'} !! compaction is not supported
CREATE MATERIALIZED VIEW v AS SELECT * FROM t !! MATERIALIZED VIEW is not supported
CREATE INDEX ON t (id) !! whole partition key
SELECT JSON * FROM t !! JSON is not supported
CONSISTENCY SOME !! a consistency level
DROP KEYSPACE shop
SELECT * FROM t !! keyspace shop does not exist
