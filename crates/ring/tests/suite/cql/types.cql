-- Numbers
CREATE TABLE n (id int PRIMARY KEY, t tinyint, b bigint, v varint, d decimal, f float, w double, o boolean)
INSERT INTO n (id, t, b, v, d, f, w, o) VALUES (1, -128, 9223372036854775807, 123456789012345678901234567890, 2.50, 0.1, -1.5e3, true)
SELECT t, b, v, d, f, w, o FROM n => [[-128, 9223372036854775807, "123456789012345678901234567890", "2.50", 0.1, -1500.0, true]]
INSERT INTO n (id, t) VALUES (2, 128) !! not a value of the type tinyint
INSERT INTO n (id, b) VALUES (2, 1.5) !! not a value of the type bigint
INSERT INTO n (id, o) VALUES (2, 'true') !! not a value of the type boolean
INSERT INTO n (id, t, v, d, w) VALUES (2, 3, 7, 1.25, 2 * (1 + 2))
SELECT v, w, t / 2, t * w, -t, CAST(d AS int), CAST(t AS text) FROM n WHERE id = 2 => [[7, 6.0, 1, 18.0, -3, 1, "3"]]
SELECT sum(t), avg(t), sum(d), avg(d), min(w), max(o), count(f), count(1) FROM n => [[-125, -62, "3.75", "1.88", -1500.0, true, 1, 2]]
SELECT sum(t), avg(w), min(t), count(*), id FROM n WHERE id = 9 => [[0, 0.0, null, 0, null]]
SELECT t / 0 FROM n !! Division by zero
SELECT sum(o) FROM n !! needs numbers

-- Times, UUIDs, blobs and addresses
CREATE TABLE m (id int PRIMARY KEY, at timestamp, day date, hour time, raw blob, ip inet, a ascii, u uuid, tu timeuuid)
INSERT INTO m (id, at, day, hour, raw, ip) VALUES (1, '2024-02-29 13:04:05.678+0200', '2024-02-29', '08:12:54.5', 0xCAFE, '::1')
SELECT at, day, hour, raw, ip FROM m => [["2024-02-29 11:04:05.678000+0000", "2024-02-29", "08:12:54.500000000", "0xcafe", "::1"]]
SELECT toUnixTimestamp(at), toDate(at), to_timestamp(day) FROM m => [[1709204645678, "2024-02-29", "2024-02-29 00:00:00.000000+0000"]]
SELECT id FROM m WHERE at > '2024-02-29T11:04Z' AND at < '2024-03-01' ALLOW FILTERING => [[1]]
INSERT INTO m (id, day) VALUES (1, '2023-02-29') !! not a value of the type date
INSERT INTO m (id, a) VALUES (1, 'é') !! not a value of the type ascii
INSERT INTO m (id, u) VALUES (1, '123e4567-e89b-12d3-a456-426614174000') !! not a value of the type uuid
INSERT INTO m (id, tu) VALUES (1, uuid()) !! timeuuid is needed
INSERT INTO m (id, u, tu, at, raw) VALUES (2, 00000000-0000-4000-8000-00000000000e, now(), toTimestamp(now()), intAsBlob(258))
SELECT u, toDate(tu), toDate(at), raw, blobAsInt(raw) FROM m WHERE id = 2 => [["00000000-0000-4000-8000-00000000000e", "2026-01-01", "2026-01-01", "0x00000102", 258]]
CREATE TABLE log (id int, at timeuuid, n int, PRIMARY KEY (id, at))
INSERT INTO log (id, at, n) VALUES (1, 00000000-0000-11ef-8000-000000000000, 2)
INSERT INTO log (id, at, n) VALUES (1, ffffffff-0000-11ee-8000-000000000000, 1)
INSERT INTO log (id, at, n) VALUES (1, now(), 3)
SELECT n FROM log WHERE id = 1 => [[1], [2], [3]]
SELECT n FROM log WHERE id = 1 AND at > maxTimeuuid('2025-06-01') => [[3]]

-- Frozen values, tuples and user-defined types
CREATE TYPE address (street text, zip int)
CREATE TABLE p (id frozen<list<int>> PRIMARY KEY, s frozen<set<text>>, pair tuple<int, text>, home address, old map<text, frozen<address>>)
INSERT INTO p (id, s, pair, home, old) VALUES ([2, 1], {}, (1, 'a'), {street: 'Elm'}, {'x': {zip: 5}})
UPDATE p SET home.zip = 7 WHERE id = [2, 1]
SELECT s, pair, home, home.zip, old['x'].zip FROM p => [[[], [1, "a"], {"street": "Elm", "zip": 7}, 7, 5]]
UPDATE p SET s = s + {'a'} WHERE id = [2, 1] !! not frozen
UPDATE p SET home = {city: 'Oslo'} WHERE id = [2, 1] !! no field city
DROP TYPE address !! still in use
CREATE TABLE q (id int PRIMARY KEY, nested list<list<int>>) !! frozen<list<int>>
CREATE TABLE q (id set<int> PRIMARY KEY) !! not frozen
CREATE TABLE q (id int PRIMARY KEY, span duration) !! duration is not supported

-- Names, texts and comments
CREATE TABLE "Case" (key text PRIMARY KEY, "Name" text, name text) // it's a comment
INSERT INTO "Case" (KEY, "Name", Name) /* another */ VALUES ('k', $$it's$$, 'a\b');
SELECT * FROM "Case" => [["k", "it's", "a\\b"]]
INSERT INTO "Case" (key) VALUES ('') !! partition key must have
INSERT INTO "Case" (key) VALUES ("k") !! single quotes
INSERT INTO "Case" (key) VALUES (?) !! Bind markers
CREATE TABLE q (id int PRIMARY KEY, order int) !! reserved word
