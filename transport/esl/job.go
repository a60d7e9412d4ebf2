package esl

import (
	"bytes"
	"errors"
	"strconv"
)

// jobEvent is the event with the result of a background command.
const (
	jobEvent  = "BACKGROUND_JOB"
	jobHeader = "Job-UUID"
)

// maxJobs bounds the unfinished jobs, each of which is a thread of the server.
const maxJobs = 1 << 10

// ErrJobs reports that the server has too many unfinished jobs of this client.
var ErrJobs = errors.New("FreeSWITCH has not finished earlier queries: check the source of its directory and dialplan")

// jobs are one client's commands in the background.
type jobs struct {
	prefix  string // of their IDs
	count   int
	waiting map[string]func(string, error) // by ID
}

// filter selects the results of these jobs, and of no other client's.
func (j *jobs) filter() Command {
	return Command{Phrase("filter "+jobHeader+" /^%s/", Name(j.prefix))}
}

// SendJob is Send for an [API] command that may take long. The connection receives events meanwhile, and done
// runs in the place of the result among them. The client needs an interest in BACKGROUND_JOB, with any filter.
func (c *Client) SendJob(command Command, done func(text string, err error)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.jobs.waiting) >= maxJobs {
		return ErrJobs
	}
	c.jobs.count++
	id := c.jobs.prefix + strconv.Itoa(c.jobs.count)
	err := c.send(Command{Phrase("bg%s\n"+jobHeader+": %s", command.lines, Name(id))}, func(_ string, err error) {
		if err != nil {
			c.finishJob(id, "", err)
		}
	})
	if err == nil {
		c.jobs.waiting[id] = done
	}
	return err
}

// takeResult finishes the job of an event, if it is this client's. m is the event's frame.
func (c *Client) takeResult(e Event, m message) {
	if e.Name() == jobEvent {
		_, body, _ := bytes.Cut(m.body, []byte("\n\n"))
		output, err := m.result(body)
		c.finishJob(e[jobHeader], output, err)
	}
}

func (c *Client) finishJob(id, output string, err error) {
	c.mu.Lock()
	done := c.jobs.waiting[id]
	delete(c.jobs.waiting, id)
	c.mu.Unlock()
	if done != nil {
		done(output, err)
	}
}
