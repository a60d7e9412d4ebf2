package cstaber

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"strings"

	"github.com/holdline/holdline/transport/lib/textfile"
)

// Login is the name and password of an association.
type Login struct{ User, Password string }

// ReadLogins reads a file of lines "name:password". It skips empty lines and those that start
// with #. Errors never quote the file.
func ReadLogins(file string) ([]Login, error) {
	content, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("read login_file: %w", err)
	}
	var logins []Login
	for i, line := range strings.Split(string(content), "\n") {
		if strings.TrimSpace(line) == "" || line[0] == '#' {
			continue
		}
		user, password, ok := strings.Cut(line, ":")
		if !ok || user == "" || user[0] == '<' {
			return nil, fmt.Errorf("login_file %s, line %d: with BER, write name:password", file, i+1)
		}
		logins = append(logins, Login{user, password})
	}
	if logins == nil {
		return nil, fmt.Errorf("login_file %s is empty: write name:password", file)
	}
	return logins, nil
}

// Equal compares two logins in a time that does not depend on the passwords' content.
func (l Login) Equal(other Login) bool {
	a, b := sha256.Sum256([]byte(l.Password)), sha256.Sum256([]byte(other.Password))
	return subtle.ConstantTimeCompare(a[:], b[:]) == 1 && l.User == other.User
}
