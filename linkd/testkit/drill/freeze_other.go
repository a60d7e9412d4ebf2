//go:build !unix

package drill

import "errors"

// Freeze is not supported on this platform.
func (n *Process) Freeze() error { return errors.ErrUnsupported }

// Thaw is not supported on this platform.
func (n *Process) Thaw() error { return errors.ErrUnsupported }
