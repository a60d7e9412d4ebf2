package softswitch

import "time"

// Prolong gives a script the whole timeout again. It is for steps whose number depends on the request.
func (t *Task) Prolong() { t.deadline = time.Now().Add(t.of.timeout) }
