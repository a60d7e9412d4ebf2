// Package protocols lists the link drivers that a node has: one line for each protocol
// that a switch may speak. It never looks into one.
package protocols

import (
	"github.com/holdline/holdline/linkd/links/amilink"
	"github.com/holdline/holdline/linkd/links/cstalink"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/esllink"
	"github.com/holdline/holdline/linkd/links/xsilink"
)

// All are the protocols; a switch speaks the first if nothing else is said.
var All = driver.Protocols{cstalink.Protocol(), xsilink.Protocol(), amilink.Protocol(), esllink.Protocol()}
