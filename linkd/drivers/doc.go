// Package drivers lists the link drivers that a node has: one line for each protocol
// that a switch may speak. It never looks into one.
package drivers

import (
	"github.com/holdline/holdline/linkd/drivers/asterisk"
	"github.com/holdline/holdline/linkd/drivers/broadworks"
	"github.com/holdline/holdline/linkd/drivers/cstalink"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/freeswitch"
)

// All are the protocols; a switch speaks the first if nothing else is said.
var All = driver.Protocols{cstalink.Protocol(), broadworks.Protocol(), asterisk.Protocol(), freeswitch.Protocol()}
