-- These functions compare numbers exactly as the cluster's package phone does. The cluster cannot send its
-- result with each record: it never sees the argument of calls_with, and no longer has the older rows.
-- TestArchiveSchema compares the two on generated numbers, so neither can change alone.

CREATE OR REPLACE FUNCTION holdline.unpunctuated(number text) RETURNS text LANGUAGE sql IMMUTABLE PARALLEL SAFE
  RETURN translate(replace(replace(number, 'tel:', ''), '(0)', ''), ' -./()', '');

-- tail is the end that equal numbers share.
CREATE OR REPLACE FUNCTION holdline.tail(number text) RETURNS text LANGUAGE sql IMMUTABLE PARALLEL SAFE
  RETURN right(holdline.unpunctuated(number), 7);

-- prefix_of is what is dialled before a public number, or NULL if dialled is another number.
CREATE OR REPLACE FUNCTION holdline.prefix_of(dialled text, number text) RETURNS text LANGUAGE sql IMMUTABLE
  RETURN CASE WHEN length(number) >= 7 AND length(dialled) - length(number) <= 8 AND right(dialled, length(number)) = number
    THEN left(dialled, -length(number)) END;

-- dials reports whether dialled is number behind a prefix. Both are digits, with an optional +.
CREATE OR REPLACE FUNCTION holdline.dials(dialled text, number text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE AS $$
DECLARE
  international text;
  country text;
  prefix text;
BEGIN
  IF holdline.prefix_of(dialled, ltrim(number, '0')) IS NOT NULL THEN
    RETURN true;
  END IF;
  international := coalesce(
    substring(number FROM '^\+(.*)'),
    substring(number FROM '^(?:00|011)([1-9].{10,})'),
    substring(number FROM '^[1-8].{10,}')); -- 9 is an outside line
  country := coalesce(substring(international FROM '^(?:[17]|2[07]|3[0-469]|4[013-9]|5[1-8]|6[0-6]|8[1246]|9[0-58])'), left(international, 3));
  prefix := holdline.prefix_of(dialled, substr(international, length(country) + 1));
  RETURN prefix IS NOT NULL AND (prefix LIKE '%' || country OR prefix !~ '^\+|^[2-7].+$|(00|011)[1-9].*$');
END $$;

CREATE OR REPLACE FUNCTION holdline.same_digits(a text, b text) RETURNS boolean LANGUAGE plpgsql IMMUTABLE STRICT AS $$
BEGIN
  IF a !~ '^\+?[0-9]+$' OR b !~ '^\+?[0-9]+$' THEN
    RETURN false;
  ELSIF a = b OR a LIKE '+%' AND b LIKE '+%' THEN
    RETURN a = b;
  END IF;
  RETURN holdline.dials(a, b) OR holdline.dials(b, a);
END $$;

-- The planner inlines same_number, and finds the indexes on tail.
CREATE OR REPLACE FUNCTION holdline.same_number(a text, b text) RETURNS boolean LANGUAGE sql IMMUTABLE
  RETURN holdline.tail(a) = holdline.tail(b)
    AND (a = b AND a <> '' OR holdline.same_digits(holdline.unpunctuated(a), holdline.unpunctuated(b)));

-- identifies reports whether an external caller is a number or a SIP address of its own.
CREATE OR REPLACE FUNCTION holdline.identifies(caller text) RETURNS boolean LANGUAGE sql IMMUTABLE
  RETURN caller ~ '^([-+ ./()0]*[1-9][-+ ./()0-9]*|tel:.+|.+@.+)$' AND caller !~* '^(sips?:)?(anonymous|unknown|unavailable|restricted)@';

-- numbers_in returns what may be a number in a call: each value, and each run of nine digits or more within one.
-- It runs for every new row, and loops take a fraction of a query's time.
CREATE OR REPLACE FUNCTION holdline.numbers_in(calling text, called text, calling_name text, parties jsonb, data jsonb, user_data bytea)
RETURNS text[] LANGUAGE plpgsql IMMUTABLE PARALLEL SAFE AS $$
DECLARE
  texts jsonb := jsonb_build_array(calling, called, calling_name,
    regexp_replace(encode(user_data, 'escape'), '\\(\\|[0-7]{3})', '?', 'g')); -- an escape's digits are no number's
  numbers text[] := '{}';
  value text;
BEGIN
  IF parties IS NOT NULL THEN
    texts := texts || jsonb_path_query_array(parties, '$[*].device');
  END IF;
  IF jsonb_typeof(data) = 'object' THEN
    texts := texts || jsonb_path_query_array(data, '$.*') || jsonb_path_query_array(data, '$.keyvalue().key ? (@ like_regex "[0-9]{7}")');
  END IF;
  FOR i IN 0 .. jsonb_array_length(texts) - 1 LOOP
    value := btrim(texts->>i, E' \t\r\n');
    CONTINUE WHEN value IS NULL OR value = ANY (numbers);
    numbers := numbers || value;
    IF ltrim(ltrim(value, '+'), '0123456789') <> '' AND value ~ '[0-9]{9}' THEN
      numbers := numbers || ARRAY(SELECT run[1] FROM regexp_matches(value, '\+?[0-9]{9,}', 'g') AS run);
    END IF;
  END LOOP;
  RETURN numbers;
END $$;

CREATE OR REPLACE FUNCTION holdline.tails(numbers text[]) RETURNS text[] LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE AS $$
DECLARE
  tails text[] := '{}';
  number text;
BEGIN
  FOREACH number IN ARRAY numbers LOOP
    tails := tails || holdline.tail(number);
  END LOOP;
  RETURN tails;
END $$;

CREATE INDEX IF NOT EXISTS calls_by_number ON holdline.calls USING gin (holdline.tails(holdline.numbers_in(calling, called, calling_name, parties, data, user_data)));
CREATE INDEX IF NOT EXISTS calls_by_consulted_from ON holdline.calls (consulted_from) WHERE consulted_from IS NOT NULL;

-- tail has changed for a few numbers. REINDEX would block every query of the table, so their rows are changed and
-- changed back, which indexes them again. A space changes no tail.
UPDATE holdline.calls SET calling = calling || ' ', called = called || ' '
WHERE holdline.tail(calling) <> right(translate(calling, ' -./()', ''), 7) OR holdline.tail(called) <> right(translate(called, ' -./()', ''), 7);
UPDATE holdline.calls SET calling = left(calling, -1), called = left(called, -1)
WHERE holdline.tail(calling) <> right(translate(calling, ' -./()', ''), 7) OR holdline.tail(called) <> right(translate(called, ' -./()', ''), 7);

-- calls_with returns the calls that linkctl calls erase would erase: those that have a number as a party, in a name
-- or in attached data, and their consultations that have data. The planner overestimates a recursion, hence the settings.
CREATE OR REPLACE FUNCTION holdline.calls_with(number text) RETURNS SETOF holdline.calls LANGUAGE sql STABLE
SET jit = off SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off AS $$
  WITH RECURSIVE found AS (
    SELECT id, switch FROM holdline.calls
    WHERE holdline.tails(holdline.numbers_in(calling, called, calling_name, parties, data, user_data)) @> ARRAY[holdline.tail(btrim(number))]
      AND EXISTS (
        SELECT FROM unnest(holdline.numbers_in(calling, called, calling_name, parties, data, user_data)) AS candidate
        WHERE holdline.same_number(candidate, btrim(number)))
    UNION
    SELECT c.id, c.switch FROM found JOIN holdline.calls c ON c.consulted_from = found.id AND c.switch = found.switch
    WHERE c.data IS NOT NULL OR c.user_data IS NOT NULL
  )
  SELECT c.* FROM found JOIN holdline.calls c USING (id, switch)
$$;

ANALYZE holdline.calls;

-- Step that locks holdline.missed_calls
CREATE OR REPLACE VIEW holdline.missed_calls AS
SELECT id, switch, began, ended, calling, calling_name, calling_withheld, called, queue, outcome, wait_ms,
  CASE WHEN holdline.identifies(calling) THEN (
    SELECT min(later.began) FROM holdline.calls later
    WHERE later.switch = missed.switch AND later.began > missed.began AND later.answered_by IS NOT NULL AND later.outcome <> 'abandoned'
      AND (holdline.same_number(later.calling, missed.calling) OR holdline.same_number(later.called, missed.calling))
    GROUP BY later.switch -- keeps the planner from scanning all later calls in the order of time
  ) END AS called_back
FROM holdline.calls missed
WHERE direction = 'inbound' AND outcome IN ('abandoned', 'no_answer', 'busy', 'voicemail') AND into_id IS NULL;

-- Step that locks holdline.migrations
-- The last migration that has been applied on top of a version, and that its archives can work with.
ALTER TABLE holdline.migrations ADD COLUMN revision integer;
