package esl

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

func TestJobsFinishInTheOrderOfTheirResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, conn := serve(t, greeting, nil)
		var got []string
		c, err := Open(t.Context(), conn, Options{
			Password: "right", Interests: []Interest{{jobEvent, "Job-Command", []string{"originate"}}, {Name: "CHANNEL_CREATE"}},
			Headers: func() Headers { return NewHeaders("Job-Command") },
			Event: func(e Event) {
				if e.Name() != fenceClass {
					got = append(got, e.Name())
				}
			},
		})
		if err != nil {
			t.Fatal(err)
		}
		for range 3 {
			err := c.SendJob(API("xml_locate"), func(text string, err error) {
				switch {
				case errors.Is(err, ErrRefused):
					text = "refused"
				case err != nil:
					text = "failed"
				}
				got = append(got, strings.TrimSpace(text))
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		prefix, long := c.jobs.prefix, strings.Repeat("x\n\n", maxValue)+"y"
		for _, command := range []string{"filter Job-UUID /^" + prefix + "/", "bgapi xml_locate\nJob-UUID: " + prefix + "1"} {
			if !slices.Contains(s.commands, command) {
				t.Errorf("no %q in %q", command, s.commands)
			}
		}
		const result = "Event-Name: BACKGROUND_JOB\nJob-Command: xml_locate\nJob-UUID: "
		s.fire(result + prefix + "2\n\n-ERR no such context")
		s.fire("Event-Name: CHANNEL_CREATE")
		s.fire(result + "another-client-job1\n\nforeign")
		s.fire(result + prefix + "1\n\n" + long)
		synctest.Wait()
		c.Close()
		if want := []string{"refused", "CHANNEL_CREATE", long, "failed"}; !slices.Equal(got, want) {
			t.Errorf("got %.40q, want %.40q", got, want)
		}
	})
}
