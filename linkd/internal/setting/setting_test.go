package setting

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

type lamp struct {
	Name   string        `hcl:"name,label"`
	Colour string        `hcl:"colour" option:"hue" oneof:"red|green" words:"r|g" default:"red"`
	Lit    bool          `hcl:"lit" default:"false"`
	Watts  uint8         `hcl:"watts" range:"5..100" off:"true" default:"60"`
	Life   time.Duration `hcl:"life" unit:"s" range:"1s..1h" default:"1m"`
	Rooms  []string      `hcl:"rooms"`
	Room   string        `hcl:"room" option:"-"`
	Hidden int           `option:"hidden" range:"1..9" default:"1"`
	Shade  *struct {
		Size int `hcl:"size,required" range:"1..9"`
	} `hcl:"shade,block"`
}

func option(text string) *fsmpb.Option {
	name, value, _ := strings.Cut(text, "=")
	return &fsmpb.Option{Name: name, Value: value}
}

func texts(options []*fsmpb.Option) string {
	var all []string
	for _, o := range options {
		all = append(all, o.Name+"="+o.Value)
	}
	return strings.Join(all, " ")
}

func TestOptions(t *testing.T) {
	l := Of[lamp](nil)
	if got, want := texts(Options(&l)), "hue=r life=60 lit=false watts=60"; got != want {
		t.Errorf("defaults are %s, want %s", got, want)
	}
	all := "hidden=2 hue=g life=90 lit=true rooms=a,b size=3 watts=0"
	var options []*fsmpb.Option
	for text := range strings.FieldsSeq(all) {
		options = append(options, option(text))
	}
	l = Of[lamp](options)
	if l.Hidden != 2 || l.Colour != "green" || l.Life != 90*time.Second || l.Shade == nil || !reflect.DeepEqual(l.Rooms, []string{"a", "b"}) {
		t.Errorf("read %+v", l)
	}
	if got, want := texts(Options(&l)), strings.TrimPrefix(all, "hidden=2 "); got != want {
		t.Errorf("options are %s, want %s", got, want)
	}
}

// What can't be used changes nothing, and is said.
func TestOddOptions(t *testing.T) {
	for text, want := range map[string]string{
		"hue=blue": `colour is "blue", but must be "red" or "green"`,
		"lit=5":    `lit is "5", but must be true or false`,
		"watts=4":  "watts is 4, but must be 0 (off) or 5..100",
		"watts=x":  `watts is "x", but must be a whole number: 0 (off) or 5..100`,
		"life=0":   "life is 0s, but must be 1s..1h",
		"hidden=0": "hidden is 0, but must be 1..9",
		"room=x":   "unknown setting room",
		"name=x":   "unknown setting name",
	} {
		l := Of[lamp](nil)
		err := Read([]*fsmpb.Option{option(text), option("lit=true")}, &l)
		if err == nil || err.Error() != want {
			t.Errorf("%s: error %v, want %s", text, err, want)
		}
		if want := Of[lamp]([]*fsmpb.Option{option("lit=true")}); !reflect.DeepEqual(l, want) {
			t.Errorf("%s: read %+v", text, l)
		}
	}
}
