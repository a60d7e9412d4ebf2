package switchsim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
)

const maxRequestBody = 1 << 20

// Handler serves the truth, the logs, faults and moves over HTTP. See the package's documentation for the paths.
func (s *Switch) Handler() http.Handler {
	mux := http.NewServeMux()
	get := func(path string, what func() any) {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) { write(w, http.StatusOK, what()) })
	}
	get("/truth", func() any { return s.Truth() })
	get("/requests", func() any { return s.Requests() })
	get("/messages", func() any { return s.CSTA.Exchanged() })
	get("/violations", func() any { return s.Violations() })
	get("/associations", func() any { return s.CSTA.Associations() })
	if s.xsi != nil {
		get("/xsi", func() any { return s.Xsi() })
	}
	if s.esl != nil {
		get("/esl", func() any { return s.ESL() })
	}
	if s.ami != nil {
		get("/ami", func() any { return s.AMI() })
	}
	mux.HandleFunc("GET /events", func(w http.ResponseWriter, r *http.Request) {
		since, err := strconv.ParseUint(cmp.Or(r.FormValue("since"), "0"), 10, 64)
		if err != nil {
			fail(w, http.StatusBadRequest, fmt.Errorf("parse the parameter since: %w", err))
			return
		}
		write(w, http.StatusOK, s.History(since))
	})
	post(mux, "/traffic", http.StatusBadRequest, func(_ *http.Request, t struct {
		Rate float64 `json:"calls_per_second"`
	}) (any, error) {
		if t.Rate < 0 {
			return nil, fmt.Errorf("change the traffic: calls_per_second is %g, want 0 or more", t.Rate)
		}
		s.SetRate(t.Rate)
		return t, nil
	})
	post(mux, "/do", http.StatusConflict, func(_ *http.Request, v Move) (any, error) { return s.Do(v) })
	post(mux, "/fault/{kind}", http.StatusBadRequest, func(r *http.Request, f Fault) (any, error) {
		f.Kind = r.PathValue("kind")
		return f, s.Break(f)
	})
	return mux
}

// post serves what does something with a JSON body, of which an empty one is as good as {}. refused is the status if it
// can't be done.
func post[T any](mux *http.ServeMux, path string, refused int, do func(r *http.Request, body T) (any, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var body T
		if r.ContentLength != 0 {
			d := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxRequestBody))
			d.DisallowUnknownFields()
			if err := d.Decode(&body); err != nil {
				fail(w, http.StatusBadRequest, fmt.Errorf("read the body as JSON: %w", err))
				return
			}
		}
		if done, err := do(r, body); err != nil {
			fail(w, refused, err)
		} else {
			write(w, http.StatusOK, done)
		}
	})
}

func fail(w http.ResponseWriter, status int, err error) {
	write(w, status, map[string]string{"error": err.Error()})
}

func write(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // a client that went away needs no answer
}
