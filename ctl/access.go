package ctl

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/textfile"
)

// access is the address of a cluster with the credentials for it. linkctl login saves it as JSON.
type access struct {
	Endpoints string `json:"endpoints"` // empty: the local node
	Token     string `json:"token,omitempty"`
	CACert    string `json:"cacert,omitempty"`
	Cert      string `json:"cert,omitempty"`
	Key       string `json:"key,omitempty"`
}

// givenAccess reads the flags and the environment.
func givenAccess(c *cli.Context) (access, error) {
	text := func(flag string) string { return holder(c, flag).String(flag) }
	a := access{Endpoints: text("endpoints"), Token: os.Getenv("LINKCTL_TOKEN"), CACert: text("cacert"), Cert: text("cert"), Key: text("key")}
	file := text("token-file")
	if file == "" {
		return a, nil
	}
	data, err := textfile.Read(file)
	if err != nil {
		return a, fmt.Errorf("read the token: %w", err)
	}
	token, err := api.ParseToken(string(data))
	if err != nil {
		return a, fmt.Errorf("%s: %w", file, err)
	}
	a.Token = token.String()
	return a, nil
}

// givenOrSavedAccess completes givenAccess with the saved one. Given endpoints disable all of that, so that
// a saved token never goes to another cluster.
func givenOrSavedAccess(c *cli.Context) (access, error) {
	a, err := givenAccess(c)
	if err != nil || a.Endpoints != "" {
		return a, err
	}
	saved, err := loadAccess()
	return access{
		Endpoints: saved.Endpoints, Token: or(a.Token, saved.Token),
		CACert: or(a.CACert, saved.CACert), Cert: or(a.Cert, saved.Cert), Key: or(a.Key, saved.Key),
	}, err
}

func (a access) clientConfig() (config api.ClientConfig, err error) {
	config.Endpoints = strings.Split(or(a.Endpoints, api.Here()), ",")
	config.TLS, err = api.ClientTLS(a.CACert, a.Cert, a.Key)
	if err == nil && a.Token != "" {
		config.Token, err = api.ParseToken(a.Token)
	}
	return config, err
}

func accessFile() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "holdline", "linkctl.json"), err
}

// loadAccess returns the zero value if nothing is saved. That includes a service without a usable home directory.
func loadAccess() (access, error) {
	path, err := accessFile()
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		return access{}, nil
	}
	a, err := readAccess(path)
	if err != nil {
		return access{}, fmt.Errorf("read the saved login %s: %w: run linkctl login again, or linkctl logout", path, err)
	}
	return a, nil
}

func readAccess(path string) (a access, err error) {
	text, err := textfile.Read(path)
	if err != nil {
		return a, err
	}
	if !utf8.Valid(text) {
		return a, textfile.ErrNotUTF8
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&a); err != nil && !errors.Is(err, io.EOF) {
		return a, err
	}
	switch {
	case a.Endpoints == "":
		return a, errors.New("it names no endpoints")
	case d.More():
		return a, errors.New("text follows its JSON object")
	case a.Token != "":
		_, err = api.ParseToken(a.Token)
	}
	return a, err
}

// save writes a file that only its owner can read, with paths that are valid in every directory.
func (a access) save() (path string, err error) {
	endpoints := each(strings.Split(a.Endpoints, ","), strings.TrimSpace)
	paths := []*string{&a.CACert, &a.Cert, &a.Key}
	for i, e := range endpoints {
		if strings.HasSuffix(e, ".sock") {
			paths = append(paths, &endpoints[i])
		}
	}
	for _, p := range paths {
		if *p == "" {
			continue
		}
		*p, err = filepath.Abs(*p)
		if err != nil {
			return "", err
		}
	}
	a.Endpoints = strings.Join(endpoints, ",")
	path, err = accessFile()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	return path, replaceFileAs(path, 0o600, func(w io.Writer) error {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(a)
	})
}
