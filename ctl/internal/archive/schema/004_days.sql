-- A row's day depends on the session's time zone, so no index can have it. Instead the daily views list the days, to
-- which the planner applies a query's condition, and read each remaining day as a range of an index.
--
-- They call no function that reads a table, because a function runs with the reader's rights, and a view with its
-- owner's. The functions covers and significant remain only for a site's own views.

-- ROWS keeps a query's estimated cost below that at which the server would spend a second on compiling it.
CREATE OR REPLACE FUNCTION holdline.days_between(earliest timestamptz, latest timestamptz) RETURNS SETOF date LANGUAGE plpgsql STABLE ROWS 1 AS $$
BEGIN
  RETURN QUERY SELECT earliest::date + n FROM generate_series(0, latest::date - earliest::date) AS n;
END $$;

-- A seat is an agent at a DN in one group, and has one state at a time. It is a hash, because an index limits the
-- length of its keys.
CREATE OR REPLACE FUNCTION holdline.seat(switch text, dn text, agent text, agent_group text) RETURNS bigint LANGUAGE sql IMMUTABLE PARALLEL SAFE
  RETURN hashtextextended(quote_nullable(switch) || ',' || quote_nullable(dn) || ',' || quote_nullable(agent) || ',' || quote_nullable(agent_group), 0);

CREATE INDEX IF NOT EXISTS agent_changes_by_seat ON holdline.agent_changes (holdline.seat(switch, dn, agent, agent_group), changed, number);

ANALYZE holdline.agent_changes;

-- Step that locks holdline.queues_by_day
-- The figures are those of /v1/queues.
CREATE OR REPLACE VIEW holdline.queues_by_day AS
SELECT day, figures.*,
  answered_in_time::float8 / nullif(answered + abandoned + timed_out + exited + diverted, 0) AS service_level,
  EXISTS (SELECT FROM holdline.progress p WHERE p.switch = figures.switch AND p.until >= day + 1) AND NOT EXISTS (
    SELECT FROM holdline.gaps g
    WHERE g.switch = figures.switch AND g.reason <> 'agent_overrun' AND g.began < day + 1 AND coalesce(g.ended, 'infinity') > day
  ) AS complete
FROM holdline.days_between((SELECT min(entered) FROM holdline.visits), (SELECT max(entered) FROM holdline.visits)) AS day, LATERAL (
  SELECT switch, queue,
    count(*) AS offered,
    count(*) FILTER (WHERE result = 'answered') AS answered,
    count(*) FILTER (WHERE result = 'abandoned') AS abandoned,
    count(*) FILTER (WHERE result = 'timed_out') AS timed_out,
    count(*) FILTER (WHERE result = 'exited') AS exited,
    count(*) FILTER (WHERE result = 'diverted') AS diverted,
    count(*) FILTER (WHERE result = 'unknown') AS unknown,
    count(*) FILTER (WHERE result = 'answered' AND wait_ms <=
      (SELECT coalesce(nullif(current_setting('holdline.threshold_ms', true), ''), '20000')::bigint)) AS answered_in_time,
    trunc(avg(wait_ms) FILTER (WHERE result = 'answered'))::bigint AS average_wait_ms,
    trunc(avg(talk_ms) FILTER (WHERE result = 'answered'))::bigint AS average_talk_ms
  FROM holdline.visits
  WHERE entered >= day::timestamptz AND entered < (day + 1)::timestamptz
  GROUP BY switch, queue
) AS figures;

-- Step that locks holdline.agents_by_day
-- An agent can have a state in each group. At any time, the most engaged one counts.
CREATE OR REPLACE VIEW holdline.agents_by_day AS
WITH RECURSIVE seats (seat) AS ( -- one step in the index for each
  SELECT min(holdline.seat(switch, dn, agent, agent_group)) FROM holdline.agent_changes
  UNION ALL
  SELECT (SELECT min(holdline.seat(switch, dn, agent, agent_group)) FROM holdline.agent_changes WHERE holdline.seat(switch, dn, agent, agent_group) > seat)
  FROM seats WHERE seat IS NOT NULL
)
SELECT day, figures.*,
  EXISTS (SELECT FROM holdline.progress p WHERE p.switch = figures.switch AND p.until >= day + 1) AND NOT EXISTS (
    SELECT FROM holdline.gaps g WHERE g.switch = figures.switch AND g.began < day + 1 AND coalesce(g.ended, 'infinity') > day
  ) AS complete
FROM holdline.days_between(
  least((SELECT min(entered) FROM holdline.visits), (SELECT min(changed) FROM holdline.agent_changes)),
  greatest((SELECT max(entered) FROM holdline.visits), (SELECT max(until) FROM holdline.progress))
) AS day, LATERAL (
  WITH changes AS ( -- each seat's last change before the day, and those of the day
    SELECT previous.* FROM seats, LATERAL (
      SELECT switch, dn, agent, agent_group, state, changed, number FROM holdline.agent_changes
      WHERE holdline.seat(switch, dn, agent, agent_group) = seat AND changed < day::timestamptz
      ORDER BY changed DESC, number DESC LIMIT 1
    ) AS previous
    UNION ALL
    SELECT switch, dn, agent, agent_group, state, changed, number FROM holdline.agent_changes
    WHERE changed >= day::timestamptz AND changed < (day + 1)::timestamptz
  ), spans AS ( -- a state lasts until the next change, or until changes are missing
    SELECT c.switch, coalesce(c.agent, c.dn) AS agent, c.state, greatest(c.changed, day::timestamptz) AS began,
      least(
        lead(c.changed) OVER (PARTITION BY holdline.seat(c.switch, c.dn, c.agent, c.agent_group) ORDER BY c.changed, c.number),
        (SELECT min(g.began) FROM holdline.gaps g WHERE g.switch = c.switch AND g.reason = 'agent_overrun' AND g.ended > c.changed),
        p.until, (day + 1)::timestamptz) AS ended
    FROM changes c JOIN holdline.progress p USING (switch)
  ), times AS ( -- each sum includes those above it
    SELECT switch, agent,
      holdline.length_ms(range_agg(span) FILTER (WHERE state = 'busy')) AS busy,
      holdline.length_ms(range_agg(span) FILTER (WHERE state IN ('busy', 'wrap_up'))) AS wrap_up,
      holdline.length_ms(range_agg(span) FILTER (WHERE state IN ('busy', 'wrap_up', 'ready'))) AS ready,
      holdline.length_ms(range_agg(span) FILTER (WHERE state <> 'logged_on')) AS not_ready,
      holdline.length_ms(range_agg(span)) AS logged_on
    FROM (SELECT *, tstzrange(began, ended) AS span FROM spans WHERE state <> 'logged_off' AND ended > began) AS pieces
    GROUP BY 1, 2
  ), answers AS (
    SELECT switch, coalesce(agent, answered_by) AS agent, count(*) AS answered, sum(talk_ms)::bigint AS talk_ms
    FROM holdline.visits
    WHERE result = 'answered' AND entered >= day::timestamptz AND entered < (day + 1)::timestamptz
    GROUP BY 1, 2
  )
  SELECT switch, agent, coalesce(answered, 0) AS answered, coalesce(talk_ms, 0) AS talk_ms,
    logged_on AS logged_on_ms, ready - wrap_up AS ready_ms, busy AS busy_ms, wrap_up - busy AS wrap_up_ms, not_ready - ready AS not_ready_ms
  FROM times FULL JOIN answers USING (switch, agent)
) AS figures;
