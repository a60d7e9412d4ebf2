package store

import (
	"errors"
	"fmt"
)

const roleEdge = "edge"

// Edge reports whether the data are an edge's.
func (s *Store) Edge() (bool, error) {
	role, err := found(s.Stable.Get([]byte(keyRole)))
	if err != nil {
		return false, fmt.Errorf("read the node's role: %w", err)
	}
	return string(role) == roleEdge, nil
}

// SetEdge stores whether the data are an edge's.
func (s *Store) SetEdge(edge bool) error {
	if was, err := s.Edge(); err != nil || was == edge {
		return err
	}
	role := "voter"
	if edge {
		role = roleEdge
	}
	return s.Stable.Set([]byte(keyRole), []byte(role))
}

// CheckRole fails if a node's configured role is not the one with which it joined.
func CheckRole(joinedAsEdge, edge bool) error {
	const remedy = ", or run linkd rejoin so that it joins again in the new role"
	switch {
	case joinedAsEdge == edge:
		return nil
	case joinedAsEdge:
		return errors.New(`the node joined as an edge: restore role = "edge"` + remedy)
	}
	return errors.New(`the node did not join as an edge: remove role = "edge"` + remedy)
}
