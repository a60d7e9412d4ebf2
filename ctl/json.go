package ctl

import (
	"bytes"
	"encoding/json"
	"strconv"
)

// object is a JSON object whose members keep their order.
type object []pair

type pair struct {
	key   string
	value any
}

// MarshalJSON writes the members as they are: whoever wants them escaped for HTML
// does that.
func (o object) MarshalJSON() ([]byte, error) { return appendJSON(nil, o) }

// appendJSON writes the values of large lists itself, because encoding/json parses the output of each
// nested object again.
func appendJSON(b []byte, value any) (_ []byte, err error) {
	switch v := value.(type) {
	case object:
		return appendEach(b, '{', v, '}', appendPair)
	case []object:
		if v != nil {
			return appendEach(b, '[', v, ']', func(b []byte, o object) ([]byte, error) { return appendEach(b, '{', o, '}', appendPair) })
		}
	case []any:
		if v != nil {
			return appendEach(b, '[', v, ']', appendJSON)
		}
	case string:
		if needsNoEscape(v) {
			return append(append(append(b, '"'), v...), '"'), nil
		}
	case bool:
		return strconv.AppendBool(b, v), nil
	case uint32:
		return strconv.AppendUint(b, uint64(v), 10), nil
	case uint64:
		return strconv.AppendUint(b, v, 10), nil
	case int64:
		return strconv.AppendInt(b, v, 10), nil
	case when:
		return v.appendJSON(b), nil
	case []byte:
		if v != nil && len(v) == 0 {
			return append(b, `""`...), nil
		}
	}
	out := bytes.NewBuffer(b)
	e := json.NewEncoder(out)
	e.SetEscapeHTML(false)
	err = e.Encode(value)
	return out.Bytes(), err
}

func appendPair(b []byte, m pair) ([]byte, error) {
	b, err := appendJSON(b, m.key)
	if err != nil {
		return nil, err
	}
	return appendJSON(append(b, ':'), m.value)
}

func appendEach[T any](b []byte, open byte, items []T, end byte, appendItem func([]byte, T) ([]byte, error)) (_ []byte, err error) {
	b = append(b, open)
	for i, item := range items {
		if i > 0 {
			b = append(b, ',')
		}
		if b, err = appendItem(b, item); err != nil {
			return nil, err
		}
	}
	return append(b, end), nil
}

func needsNoEscape(text string) bool {
	for _, c := range []byte(text) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}
