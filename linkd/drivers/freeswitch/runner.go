package freeswitch

import "github.com/holdline/holdline/transport/esl"

// A runner is the ID of the channel that runs a phone's batch. Without one the batch is an API command, which a busy
// server can take seconds to read.
type runner string

// runnerOf returns a phone's own channel, or its holder if the phone's dump shows one. The music of a hold by request
// defers all that its channel is sent until the retrieval, so there is no runner if both hold.
func (r *request) runnerOf(phone string, dump esl.Event) (runner, error) {
	holder := holderOf(dump)
	if holder == "" {
		return runner(phone), nil
	}
	dump, err := r.dump(holder)
	if holderOf(dump) != "" {
		return "", err
	}
	return runner(holder), err
}

func (x runner) command(b batch) esl.Command {
	if x == "" {
		return esl.API("eval %s", b.text())
	}
	return esl.Evaluate(esl.ID(string(x)), b.text())
}
