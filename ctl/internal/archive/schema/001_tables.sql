-- CREATE SCHEMA IF NOT EXISTS would need a privilege on the database even if the schema exists.
DO $$ BEGIN
  IF to_regnamespace('holdline') IS NULL THEN CREATE SCHEMA holdline; END IF;
END $$;

CREATE TABLE holdline.migrations (
  version integer PRIMARY KEY,
  applied timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE holdline.progress (
  switch text PRIMARY KEY,
  cursor text NOT NULL,
  until  timestamptz -- the calls that ended earlier, and earlier agent changes, have been read
);

-- The columns are the fields of the JSON API's call record. Its "into" is a reserved word.
CREATE TABLE holdline.calls (
  id               bigint NOT NULL,
  switch           text NOT NULL,
  began            timestamptz,
  answered         timestamptz,
  ended            timestamptz,
  direction        text,
  outcome          text,
  calling          text,
  calling_name     text,
  calling_withheld boolean NOT NULL,
  called           text,
  queue            text,
  answered_by      text,
  agent            text,
  hung_up_by       text,
  cause            text,
  wait_ms          bigint,
  talk_ms          bigint,
  hold_ms          bigint,
  into_id          bigint,
  consulted_from   bigint,
  gap              boolean,
  parties          jsonb,
  switch_call_ids  text[],
  linkage_ids      text[],
  data             jsonb,
  user_data        bytea,
  PRIMARY KEY (id, switch)
);
CREATE INDEX ON holdline.calls (began);

CREATE TABLE holdline.visits (
  call_id     bigint NOT NULL,
  switch      text NOT NULL,
  number      integer NOT NULL, -- in its call, from 1
  queue       text,
  entered     timestamptz,
  result      text,
  wait_ms     bigint,
  talk_ms     bigint,
  answered_by text,
  agent       text,
  PRIMARY KEY (call_id, switch, number),
  FOREIGN KEY (call_id, switch) REFERENCES holdline.calls ON DELETE CASCADE
);
CREATE INDEX ON holdline.visits (entered);

CREATE TABLE holdline.agent_changes (
  id          text NOT NULL,
  switch      text NOT NULL,
  number      bigint GENERATED ALWAYS AS IDENTITY, -- orders the changes of one millisecond
  changed     timestamptz,
  dn          text,
  agent       text,
  agent_group text,
  state       text,
  reason      text,
  unavailable boolean NOT NULL,
  queues      jsonb,
  PRIMARY KEY (id, switch)
);
CREATE INDEX ON holdline.agent_changes (changed);

CREATE TABLE holdline.gaps (
  switch text NOT NULL,
  reason text NOT NULL,
  began  timestamptz NOT NULL, -- -infinity: before the first record
  ended  timestamptz,          -- NULL while it lasts
  PRIMARY KEY (switch, reason, began)
);

-- store_page returns the number of new calls, or NULL if the page does not follow the stored cursor.
CREATE FUNCTION holdline.store_page(sw text, after_cursor text, page jsonb) RETURNS integer LANGUAGE plpgsql SET jit = off AS $$
DECLARE
  read_until timestamptz := page->>'until';
  added integer;
BEGIN
  IF current_setting('synchronous_commit') = 'off' THEN -- the cluster releases what is acknowledged
    PERFORM set_config('synchronous_commit', 'local', true);
  END IF;
  INSERT INTO holdline.progress VALUES (sw, '') ON CONFLICT DO NOTHING;
  UPDATE holdline.progress SET cursor = page->>'cursor', until = read_until WHERE switch = sw AND cursor = after_cursor;
  IF NOT FOUND THEN
    RETURN NULL;
  END IF;

  WITH received AS (
    SELECT * FROM jsonb_to_recordset(page->'calls') AS c (
      id bigint, began timestamptz, answered timestamptz, ended timestamptz, direction text, outcome text,
      calling text, calling_name text, calling_withheld boolean, called text, queue text, answered_by text, agent text,
      hung_up_by text, cause text, wait_ms bigint, talk_ms bigint, hold_ms bigint, "into" bigint, consulted_from bigint,
      gap boolean, parties jsonb, switch_call_ids text[], linkage_ids text[], data jsonb, user_data text, visits jsonb)
  ), new_calls AS (
    INSERT INTO holdline.calls
    SELECT id, sw, began, answered, ended, direction, outcome,
      calling, calling_name, coalesce(calling_withheld, false), called, queue, answered_by, agent,
      hung_up_by, cause, wait_ms, talk_ms, hold_ms, "into", consulted_from,
      gap, parties, switch_call_ids, linkage_ids, data, decode(user_data, 'base64')
    FROM received
    ON CONFLICT DO NOTHING RETURNING id
  ), new_visits AS (
    INSERT INTO holdline.visits
    SELECT id, sw, n, v->>'queue', (v->>'entered')::timestamptz, v->>'result', (v->>'wait_ms')::bigint, (v->>'talk_ms')::bigint,
      v->>'answered_by', v->>'agent'
    FROM received JOIN new_calls USING (id), jsonb_array_elements(visits) WITH ORDINALITY AS x (v, n)
    ON CONFLICT DO NOTHING
  )
  SELECT count(*) INTO added FROM new_calls;

  INSERT INTO holdline.agent_changes (id, switch, changed, dn, agent, agent_group, state, reason, unavailable, queues)
  SELECT e.id, sw, e.time, e.agent->>'dn', e.agent->>'agent', e.agent->>'group', e.agent->>'state', e.agent->>'reason',
    e.agent @> '{"unavailable": true}', e.agent->'queues'
  FROM jsonb_to_recordset(page->'agent_changes') AS e (id text, time timestamptz, agent jsonb)
  ON CONFLICT DO NOTHING;

  -- Every page repeats a gap that lasts, so one that the page lacks is over.
  UPDATE holdline.gaps SET ended = greatest(began, read_until) WHERE switch = sw AND ended IS NULL;
  INSERT INTO holdline.gaps
  SELECT sw, g.reason, coalesce(g."from", '-infinity'), g."to"
  FROM jsonb_to_recordset(page->'gaps') AS g (reason text, "from" timestamptz, "to" timestamptz)
  ON CONFLICT (switch, reason, began) DO UPDATE SET ended = excluded.ended;
  RETURN added;
END $$;
