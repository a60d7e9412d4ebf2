// Package forecast determines what would become of a CSTA request if its switch were not on trial: whether the
// cluster would reject it, and which of its elements would be lost.
//
// It returns only names, and never a request's values. It cannot foresee the switch's own response.
package forecast
