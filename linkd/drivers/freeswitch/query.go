package freeswitch

import (
	"errors"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/esl"
)

// A request's queries change no call. The output of one that FreeSWITCH refuses is empty.

// query runs a command that FreeSWITCH serves from memory.
func (r *request) query(command esl.Command) (output string, err error) {
	r.CountRequest()
	texts, result := make(chan string, 1), make(chan error, 1)
	if err = r.server.client.Send(command, func(text string, err error) {
		texts <- text
		result <- err
	}); err == nil {
		if err = r.Receive(result); err == nil {
			return <-texts, nil
		}
	}
	return "", unlessRefused(err)
}

func unlessRefused(err error) error {
	if errors.Is(err, esl.ErrRefused) || errors.Is(err, esl.ErrUnsafe) {
		return nil
	}
	return err
}

// lookUp queries the directory or the dialplan, which a script or a web server may be slow to provide. It runs in
// the background, because it would hold back the events of all tenants. The model has taken the events that
// precede the output. receive waits for it, as Task.Receive does.
func (r *request) lookUp(command esl.Command, receive func(<-chan error) error) (string, error) {
	r.CountRequest()
	texts, result := make(chan string, 1), make(chan error, 1)
	done := r.inPlace(func(err error) { result <- err })
	err := r.server.client.SendJob(command, func(text string, err error) {
		texts <- text
		done(err)
	})
	if err != nil {
		done(err)
	}
	if err := receive(result); err != nil {
		return "", unlessRefused(err)
	}
	return <-texts, nil
}

// valueEnd follows each value in the output of userData's command.
const valueEnd = "|~"

// userData returns a user's attributes or variables in the directory, by name. One that it lacks is empty. It
// sends one command, because a busy server reads commands slowly.
func (r *request) userData(user esl.Word, kind string, names ...string) (map[string]string, error) {
	var queries batch
	for _, name := range names {
		queries = queries.then(esl.Phrase("${user_data(%s@%s %s %s)}"+valueEnd, user, esl.Name(r.own.Domain), esl.Name(kind), esl.Name(name)))
	}
	output, err := r.lookUp(esl.API("eval %s", queries.text()), r.Receive)
	if err != nil || !user.Valid() {
		return nil, err
	}
	listed := strings.Split(output, valueEnd)
	if len(listed) != len(names)+1 {
		return nil, softswitch.ErrNotSupported.Because("a variable in FreeSWITCH's directory cannot be read: remove " + valueEnd + " from its value")
	}
	values := make(map[string]string)
	for i, name := range names {
		values[name] = strings.TrimSpace(listed[i])
	}
	return values, nil
}

// variableOf returns a channel's variable, or else the global one; empty if there is neither.
func (r *request) variableOf(channel, name string) (string, error) {
	value, err := r.query(esl.API("uuid_getvar %s %s", esl.ID(channel), esl.Name(name)))
	if value == "_undef_" {
		return "", err
	}
	return value, err
}
