-- Days are those of the session's time zone, so they follow a change of the clocks.
CREATE FUNCTION holdline.day_range(day date) RETURNS tstzrange LANGUAGE sql STABLE
  RETURN tstzrange(day::timestamptz, (day + 1)::timestamptz);

-- covers reports whether a day has been read to its end, and has no gap other than of the ignored reason.
CREATE FUNCTION holdline.covers(sw text, day date, ignored text) RETURNS boolean LANGUAGE sql STABLE
  RETURN EXISTS (SELECT FROM holdline.progress WHERE switch = sw AND until >= day + 1)
    AND NOT EXISTS (SELECT FROM holdline.gaps
      WHERE switch = sw AND reason <> ignored AND began < day + 1 AND coalesce(ended, 'infinity') > day);

CREATE FUNCTION holdline.length_ms(spans tstzmultirange) RETURNS bigint LANGUAGE sql IMMUTABLE
  RETURN (SELECT coalesce(sum(extract(epoch FROM upper(s) - lower(s))), 0) * 1000 FROM unnest(spans) AS s);

-- significant is a public number without punctuation, access code and outside line, or NULL for other text.
CREATE FUNCTION holdline.significant(number text) RETURNS text LANGUAGE sql IMMUTABLE
  RETURN substring(translate(replace(number, '(0)', ''), ' -./()', '') FROM '^(?:tel:)?(?:\+|9?0+)?([0-9]{7,})$');

-- tail is the end that equal numbers share.
CREATE FUNCTION holdline.tail(number text) RETURNS text LANGUAGE sql IMMUTABLE
  RETURN right(translate(number, ' -./()', ''), 7);

CREATE FUNCTION holdline.same_number(a text, b text) RETURNS boolean LANGUAGE sql IMMUTABLE
  RETURN holdline.tail(a) = holdline.tail(b) AND (a = b OR holdline.significant(a) = holdline.significant(b)
    OR a NOT LIKE '+%' AND holdline.significant(b) LIKE '%' || holdline.significant(a)
    OR b NOT LIKE '+%' AND holdline.significant(a) LIKE '%' || holdline.significant(b));

CREATE INDEX ON holdline.calls (holdline.tail(calling), began) WHERE answered_by IS NOT NULL;
CREATE INDEX ON holdline.calls (holdline.tail(called), began) WHERE answered_by IS NOT NULL;

-- The figures are those of /v1/queues.
CREATE VIEW holdline.queues_by_day AS
SELECT *,
  answered_in_time::float8 / nullif(answered + abandoned + timed_out + exited + diverted, 0) AS service_level,
  holdline.covers(switch, day, 'agent_overrun') AS complete
FROM (
  SELECT entered::date AS day, switch, queue,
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
  GROUP BY 1, 2, 3
) AS figures;

-- An agent can have a state in each group. At any time, the most engaged one counts.
CREATE VIEW holdline.agents_by_day AS
WITH spans AS ( -- a state lasts until the next change, or until changes are missing
  SELECT c.switch, coalesce(c.agent, c.dn) AS agent, c.state, c.changed AS began,
    least(
      lead(c.changed) OVER (PARTITION BY c.switch, c.dn, c.agent, c.agent_group ORDER BY c.changed, c.number),
      (SELECT min(g.began) FROM holdline.gaps g WHERE g.switch = c.switch AND g.reason = 'agent_overrun' AND g.ended > c.changed),
      p.until) AS ended
  FROM holdline.agent_changes c JOIN holdline.progress p USING (switch)
), pieces AS (
  SELECT began::date + n AS day, switch, agent, state, tstzrange(began, ended) * holdline.day_range(began::date + n) AS span
  FROM spans, generate_series(0, greatest(began, ended)::date - began::date) AS n
  WHERE state <> 'logged_off' AND ended > began
), times AS ( -- each sum includes those above it
  SELECT day, switch, agent,
    holdline.length_ms(range_agg(span) FILTER (WHERE state = 'busy')) AS busy,
    holdline.length_ms(range_agg(span) FILTER (WHERE state IN ('busy', 'wrap_up'))) AS wrap_up,
    holdline.length_ms(range_agg(span) FILTER (WHERE state IN ('busy', 'wrap_up', 'ready'))) AS ready,
    holdline.length_ms(range_agg(span) FILTER (WHERE state <> 'logged_on')) AS not_ready,
    holdline.length_ms(range_agg(span)) AS logged_on
  FROM pieces WHERE NOT isempty(span)
  GROUP BY 1, 2, 3
), answers AS (
  SELECT entered::date AS day, switch, coalesce(agent, answered_by) AS agent, count(*) AS answered, sum(talk_ms)::bigint AS talk_ms
  FROM holdline.visits WHERE result = 'answered'
  GROUP BY 1, 2, 3
)
SELECT day, switch, agent, coalesce(answered, 0) AS answered, coalesce(talk_ms, 0) AS talk_ms,
  logged_on AS logged_on_ms, ready - wrap_up AS ready_ms, busy AS busy_ms, wrap_up - busy AS wrap_up_ms, not_ready - ready AS not_ready_ms,
  holdline.covers(switch, day, '') AS complete
FROM times FULL JOIN answers USING (day, switch, agent);

CREATE VIEW holdline.missed_calls AS
SELECT id, switch, began, ended, calling, calling_name, calling_withheld, called, queue, outcome, wait_ms,
  (SELECT min(later.began) FROM holdline.calls later
   WHERE later.switch = missed.switch AND later.began > missed.began AND later.answered_by IS NOT NULL AND later.outcome <> 'abandoned'
     AND (holdline.same_number(later.calling, missed.calling) OR holdline.same_number(later.called, missed.calling))
   GROUP BY later.switch -- keeps the planner from scanning all later calls in the order of time
  ) AS called_back
FROM holdline.calls missed
WHERE direction = 'inbound' AND outcome IN ('abandoned', 'no_answer', 'busy', 'voicemail') AND into_id IS NULL;

-- calls_with returns the calls that have a number as a party, or in a name or in attached data.
CREATE FUNCTION holdline.calls_with(number text) RETURNS SETOF holdline.calls LANGUAGE sql STABLE AS $$
  SELECT c.* FROM holdline.calls c
  WHERE EXISTS (
    SELECT FROM (
      VALUES (c.calling), (c.called), (c.calling_name)
      UNION ALL SELECT p->>'device' FROM jsonb_array_elements(c.parties) AS p
      UNION ALL SELECT value FROM jsonb_each_text(c.data)
      UNION ALL SELECT m[1] FROM regexp_matches(concat_ws(' ', c.calling_name, c.parties, c.data, encode(c.user_data, 'escape')), '\+?[0-9]{9,}', 'g') AS m
    ) AS candidates (candidate)
    WHERE number <> '' AND holdline.same_number(candidate, number))
$$;
