package healthz

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// RegisterStats shows a package's own counters, which it returns as a struct
// like raftnet.Stats: each field with a tag help, which says what is counted. A
// uint64 becomes a counter named prefix_field_name_total, an int a gauge named
// prefix_field_name. read is called for each of them.
func RegisterStats[T any](reg prometheus.Registerer, prefix string, read func() T) error {
	t := reflect.TypeFor[T]()
	if t.Kind() != reflect.Struct {
		return fmt.Errorf("export %s as metrics: %s is not a struct", prefix, t)
	}
	for i := range t.NumField() {
		f := t.Field(i)
		help, ok := f.Tag.Lookup("help")
		if !ok {
			continue
		}
		now := func() reflect.Value { return reflect.ValueOf(read()).Field(i) }
		name := prefix + "_" + strings.ToLower(wordInName.ReplaceAllString(f.Name, "_$0"))
		var series prometheus.Collector
		switch f.Type.Kind() {
		case reflect.Uint64:
			series = prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name + "_total", Help: help}, func() float64 { return float64(now().Uint()) })
		case reflect.Int:
			series = prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help}, func() float64 { return float64(now().Int()) })
		default:
			continue
		}
		if err := reg.Register(series); err != nil {
			return fmt.Errorf("export %s as metrics: %w", prefix, err)
		}
	}
	return nil
}

// wordInName begins each word of a field's name but the first.
var wordInName = regexp.MustCompile(`\B[A-Z]`)
