--
-- PostgreSQL database dump
--
\restrict 3fA9
SET statement_timeout = 0;
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
CREATE EXTENSION IF NOT EXISTS pg_trgm WITH SCHEMA public;
COMMENT ON EXTENSION pg_trgm IS 'text similarity; it''s fast';
CREATE TYPE public.mood AS ENUM ('sad', 'happy');

CREATE FUNCTION public.next_id(table_name text) RETURNS bigint
    LANGUAGE plpgsql
    AS $_$ BEGIN RETURN nextval($1 || '_id_seq'); END $_$;

--
-- Name: posts; Type: TABLE; Schema: public; Owner: forum
--

CREATE TABLE public.posts (
    id bigint DEFAULT public.next_id('posts'::text) NOT NULL,
    user_id bigint NOT NULL,
    "key" character varying(191) DEFAULT '\'::character varying,
    tags bigint[] DEFAULT ARRAY[1, 2],
    mood public.mood,
    score double precision,
    created_at timestamp(6) without time zone NOT NULL,
    CONSTRAINT positive CHECK ((score >= (0)::double precision))
);
ALTER TABLE public.posts OWNER TO forum;

CREATE TABLE public.users (
    id bigint NOT NULL,
    is_admin boolean DEFAULT false NOT NULL
);
CREATE SEQUENCE public.users_id_seq START WITH 1 INCREMENT BY 1 NO MINVALUE NO MAXVALUE CACHE 1;
ALTER SEQUENCE public.users_id_seq OWNED BY public.users.id;
ALTER TABLE ONLY public.users ALTER COLUMN id SET DEFAULT nextval('public.users_id_seq'::regclass);

CREATE MATERIALIZED VIEW public.totals AS SELECT user_id, count(*) AS posts FROM public.posts GROUP BY user_id WITH NO DATA;

COPY public.users (id, is_admin) FROM stdin;
1	f
2	t
\.

ALTER TABLE ONLY public.posts
    ADD CONSTRAINT posts_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.users
    ADD CONSTRAINT users_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.posts
    ADD CONSTRAINT posts_key UNIQUE ("key");
CREATE INDEX posts_by_user ON public.posts USING btree (user_id, created_at DESC NULLS LAST) WHERE (score IS NOT NULL);
CREATE INDEX posts_by_tag ON public.posts USING gin (tags);
CREATE UNIQUE INDEX posts_lower ON public.posts USING btree (lower(("key")::text));
CREATE UNIQUE INDEX totals_by_user ON public.totals USING btree (user_id);
ALTER TABLE ONLY public.posts
    ADD CONSTRAINT fk_posts_users FOREIGN KEY (user_id) REFERENCES public.users(id) ON DELETE CASCADE;
