cqlsh> DESCRIBE KEYSPACE forum;

CREATE KEYSPACE forum WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': '3'}  AND durable_writes = true;

CREATE TABLE forum.posts (
    user_id uuid,
    day date,
    created_at timeuuid,
    name text static,
    tags map<text, frozen<list<int>>>,
    "State" text,
    PRIMARY KEY ((user_id, day), created_at)
) WITH CLUSTERING ORDER BY (created_at DESC)
    AND additional_write_policy = '99p'
    AND bloom_filter_fp_chance = 0.01
    AND caching = {'keys': 'ALL', 'rows_per_partition': 'NONE'}
    AND comment = ''
    AND extensions = {}
    AND speculative_retry = '99p';

CREATE INDEX posts_by_state ON forum.posts ("State");
CREATE INDEX posts_by_tag ON forum.posts (keys(tags));
