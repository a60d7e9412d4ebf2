package cstamap

import (
	"reflect"
	"regexp"
	"strings"

	"github.com/holdline/holdline/transport/csta"
)

var (
	invertFilter = regexp.MustCompile(`<([\w.-]+:)?invertFilter(\s[^>]*)?>\s*(true|1|false|0)\s*<`)
	tags         = regexp.MustCompile(`<[^>]*>`)
	errorElement = regexp.MustCompile(`(?s)<([\w.-]+:)?CSTAErrorCode[\s>].*CSTAErrorCode>`)
)

// Inversion is what the private element invertFilter says of a message's filter.
type Inversion struct {
	Stated   bool
	Inverted bool // true in the filter means that the event is sent
	Alone    bool // the private data has no other value
}

// InversionOf reads invertFilter from a message's extensions.
func InversionOf(e *csta.Extensions) Inversion {
	if e == nil || e.PrivateData == nil {
		return Inversion{}
	}
	private := string(e.PrivateData.Private)
	m := invertFilter.FindStringSubmatch(private)
	if m == nil {
		return Inversion{}
	}
	values := strings.TrimSpace(tags.ReplaceAllString(private+string(e.Other), ""))
	return Inversion{Stated: true, Inverted: m[3] == "true" || m[3] == "1", Alone: values == m[3]}
}

// ErrorIn is the CSTA error that a vendor's negative response contains, or else operation/generic.
func ErrorIn(xml []byte) *csta.CSTAErrorCode {
	m, _, _ := csta.Decode(errorElement.Find(xml))
	if e, ok := m.(*csta.CSTAErrorCode); ok && e.Category != "" {
		return e
	}
	return csta.NewError(csta.ErrorOperation, csta.OpGeneric)
}

// MapCallIDs replaces the call ID of each connection in a message.
func MapCallIDs(m csta.Message, to func(id string) string) { mapCallIDs(reflect.ValueOf(m), to) }

func mapCallIDs(v reflect.Value, to func(string) string) {
	switch v.Kind() {
	case reflect.Pointer:
		mapCallIDs(v.Elem(), to)
	case reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() == reflect.Struct; i++ {
			mapCallIDs(v.Index(i), to)
		}
	case reflect.Struct:
		if v.Type() != reflect.TypeFor[csta.ConnectionID]() {
			for _, field := range v.Fields() {
				mapCallIDs(field, to)
			}
		} else if id := v.FieldByName("CallID"); id.CanSet() && id.String() != "" {
			id.SetString(to(id.String()))
		}
	}
}
