package esl

import (
	"regexp"
	"slices"
	"strings"
)

// RouteEnd is where the dialplan leaves a caller if no phone answers.
type RouteEnd int

// The ends of a route.
const (
	// RouteUnknown means that the context cannot be read, or has no extension for the number.
	RouteUnknown RouteEnd = iota
	// RouteOpen ends after its last dial, without a hang-up.
	RouteOpen
	// RouteService ends in a queue or a mailbox.
	RouteService
	// RouteAnswered answers the caller for anything else, such as a menu.
	RouteAnswered
	// RouteUnsafe may hang up, call an external number or dial twice before it answers.
	RouteUnsafe
)

// Route is the course of a call to a number in the XML dialplan.
type Route struct {
	Rings     bool // it dials phones before its end
	End       RouteEnd
	BindsKeys bool // it may bind feature keys
}

// maxTransfers bounds the transfers that RouteOf follows.
const maxTransfers = 8

// Lookup returns a caller's variable. One that a transfer or a dial can change is not known.
type Lookup func(name string) (value string, isKnown bool)

func noVariables(string) (string, bool) { return "", false }

// RouteOf reads a number's route from the response to [LocateContext]. The number must not be the caller's own.
// A rule that may take the call makes the route unsafe, unless the caller's variables exclude it.
func RouteOf(context, number string, variables Lookup) Route {
	w := routeWalk{context: parseContext(context), variables: variables}
	end := w.follow(number)
	if w.answered && end != RouteService {
		end = RouteAnswered
	}
	return Route{Rings: w.rings, End: end, BindsKeys: w.bindsKeys}
}

// routeWalk is the state of a channel whose dials all fail.
type routeWalk struct {
	context   dialplanContext
	variables Lookup
	passed    []action // all that it may have run
	transfers int
	rings     bool // it has dialled phones
	bindsKeys bool // it may have bound feature keys
	answered  bool // the dialplan has answered it
	continues bool // it has continue_on_fail=true
}

func (w *routeWalk) follow(number string) RouteEnd {
	for _, x := range w.context.Extensions {
		isLast := x.Continue != "true"
		s := selectActions(x.Conditions, number, noVariables)
		w.passed = append(w.passed, s.actions...)
		if s.isDoubtful(isLast) { // a lookup costs a command
			s = selectActions(x.Conditions, number, w.unchangedVariable)
		}
		w.bindsKeys = w.bindsKeys || slices.ContainsFunc(s.actions, action.bindsKeys)
		if s.isDoubtful(isLast) {
			return RouteUnsafe
		}
		if s.conditional {
			continue
		}
		for _, a := range s.actions {
			if end := w.run(a); end != RouteOpen {
				return end
			}
		}
		if s.proceeds && isLast {
			break
		}
	}
	if w.rings {
		return RouteOpen
	}
	return RouteUnknown
}

// unchangedVariable is the Lookup of variables that no action can have set.
func (w *routeWalk) unchangedVariable(name string) (string, bool) {
	maySet := func(a action) bool { return strings.Contains(strings.ToLower(a.Data), strings.ToLower(name)) }
	if slices.ContainsFunc(w.passed, maySet) {
		return "", false
	}
	return w.variables(name)
}

// run returns RouteOpen if the channel continues after an action.
func (w *routeWalk) run(a action) RouteEnd {
	value, setsContinue := strings.CutPrefix(a.Data, "continue_on_fail=")
	switch {
	case setsContinue && value == "true":
		w.continues = true
	case setsContinue:
		return RouteUnsafe
	case !a.routes():
	case w.rings && !w.continues: // a busy phone has ended the call
		return RouteUnsafe
	case a.isService():
		return RouteService
	case a.Application == "answer":
		w.answered = true
	case a.dialsPhonesOnce() && !w.rings: // a 302 response is caught only in the first dial
		w.rings = true
	case a.Application == "transfer":
		return w.transfer(a.Data)
	default:
		return RouteUnsafe
	}
	return RouteOpen
}

// transfer follows that application. The channel hangs up at the end of its new extension.
func (w *routeWalk) transfer(data string) RouteEnd {
	number, place, _ := strings.Cut(data, " ")
	staysInContext := slices.Contains([]string{"", "XML", "XML ${context}", "XML " + w.context.Name}, place)
	w.transfers++
	if !staysInContext || !isNumber(number) || w.transfers > maxTransfers {
		return RouteUnsafe
	}
	if w.follow(number) != RouteService {
		return RouteUnsafe
	}
	return RouteService
}

var (
	dialsUser      = regexp.MustCompile(`\b(user/|group/|error/|sofia_contact|group_call)`).MatchString
	dialsElsewhere = regexp.MustCompile(`\b(sofia|loopback|lcr|freetdm)/`).MatchString
	namesBinding   = regexp.MustCompile(`\bbind_(meta_app|digit_action)\b`).MatchString
	captureNumber  = regexp.MustCompile(`\$\d+`)
)

// preparations are the applications that neither connect a call nor end it.
var preparations = strings.Fields(`set unset multiset multiunset export bridge_export set_profile_var hash db log info event sleep
	ring_ready pre_answer playback record_session bind_meta_app bind_digit_action digit_action_set_realm`)

// routes reports whether an action may connect a call or end it.
func (a action) routes() bool { return !slices.Contains(preparations, a.Application) }

// dialsPhonesOnce reports whether an action is a single dial of phones. Each part of a list with :_: is a dial.
func (a action) dialsPhonesOnce() bool {
	if a.Application != "bridge" || a.Loop != "" || strings.Contains(a.Data, ":_:") {
		return false
	}
	return dialsUser(a.Data) && !dialsElsewhere(a.Data)
}

// bindsKeys reports whether an action binds feature keys, or sets a hook that does.
func (a action) bindsKeys() bool { return namesBinding(a.Application) || namesBinding(a.Data) }

// changesRoute reports whether a route depends on whether an action runs.
func (a action) changesRoute() bool {
	if a.Application != "limit" {
		return a.routes() || strings.Contains(a.Data, "continue_on_fail")
	}
	arguments := strings.Fields(a.Data) // without a maximum, or with a negative one, it only counts
	return len(arguments) > 3 && !strings.HasPrefix(arguments[3], "-")
}

func (a action) isService() bool {
	switch a.Application {
	case "callcenter":
		return true
	case "voicemail":
		return !strings.HasPrefix(a.Data, "check")
	case "lua":
		return a.Data == "app.lua voicemail"
	}
	return a.Application == "bridge" && strings.HasPrefix(a.Data, "loopback/app=voicemail:")
}

// selection is the result of an extension's conditions for a number.
type selection struct {
	actions     []action // all that may run
	proceeds    bool     // the extension may end the search for further ones
	conditional bool     // the result of a condition is not known
}

// isDoubtful reports whether the route depends on a condition whose result is not known. isLast means that the
// extension lacks continue="true".
func (s selection) isDoubtful(isLast bool) bool {
	return s.conditional && (s.proceeds && isLast || slices.ContainsFunc(s.actions, action.changesRoute))
}

func selectActions(conditions []condition, number string, variables Lookup) (s selection) {
	mayHaveProceeded := false // at an earlier condition
	for _, c := range conditions {
		mayMatch := c.mayMatch(number) && !c.failsWith(number, variables)
		s.proceeds = mayHaveProceeded || mayMatch || len(c.AntiActions) > 0
		switch pattern := c.numberPattern(); {
		case !mayMatch:
			s.actions = append(s.actions, c.AntiActions...)
			if c.breaksOnFalse() {
				return s
			}
			continue
		case pattern != nil && len(c.Others) == 0:
			s.actions = append(s.actions, withCaptures(c.Actions, pattern, number)...)
		case c.Field == "" && len(c.Others) == 0:
			s.actions = append(s.actions, c.Actions...)
		default:
			s.conditional = true
			mayHaveProceeded = mayHaveProceeded || len(c.AntiActions) > 0
			s.actions = slices.Concat(s.actions, c.Actions, c.AntiActions)
		}
		if len(c.Nested) > 0 {
			nested := selectActions(c.Nested, number, variables)
			s.conditional = true
			s.actions = append(s.actions, nested.actions...)
		}
		breaks := c.Break == "on-true" || c.Break == "always"
		if breaks && !s.conditional {
			return s
		}
		mayHaveProceeded = mayHaveProceeded || breaks
	}
	return s
}

// withCaptures replaces $1 and the like in the data of some actions.
func withCaptures(actions []action, pattern *regexp.Regexp, number string) []action {
	match := pattern.FindStringSubmatchIndex(number)
	actions = slices.Clone(actions)
	for i, a := range actions {
		actions[i].Data = captureNumber.ReplaceAllStringFunc(a.Data, func(capture string) string {
			return string(pattern.ExpandString(nil, capture, number, match))
		})
	}
	return actions
}
