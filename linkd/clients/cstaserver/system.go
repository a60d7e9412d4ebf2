package cstaserver

import (
	"slices"

	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
)

// register is one SystemRegister of the client.
type register struct {
	id       string
	types    csta.RequestTypes
	filter   csta.StatusFilter
	inverted bool // see invertedBit
}

// maxRegisters bounds the registrations of one connection.
const maxRegisters = 16

func (r *register) hears(s csta.SystemStatusValue, p Polarity) bool {
	if r.types.Present != 0 && r.types.Set&csta.RegisterSystemStatus == 0 {
		return false
	}
	return passesStatus(r.filter, s, p.inverted(r.inverted))
}

// registrations gives the client's registrations; one that hears everything if
// it has none.
func (c *conn) registrations() []register {
	if len(c.register) == 0 {
		return []register{{}}
	}
	return c.register
}

func (c *conn) mint() string {
	c.minted++
	return decimal(c.minted)
}

// system handles the system services (ECMA-269 clause 14). It reports whether
// the message was one.
func (c *conn) system(invoke uint16, m csta.Message, first bool) bool {
	switch m := m.(type) {
	case *csta.SystemStatus:
		c.send(invoke, &csta.SystemStatusResponse{})
	case *csta.RequestSystemStatus:
		answer := func(status string) {
			c.Switch.Told = status
			c.sendAlone(invoke, &csta.RequestSystemStatusResponse{SystemStatus: csta.SystemStatusValue(status)})
		}
		if first {
			c.Hold(func() { answer(c.Switch.Welcome()) })
		} else {
			answer(c.Switch.Present())
		}
	case *csta.SystemRegister:
		c.systemRegister(invoke, m, first)
	case *csta.SystemRegisterCancel:
		if i := c.registered(m.SysStatRegisterID); i >= 0 {
			c.register = slices.Delete(c.register, i, i+1)
			c.send(invoke, &csta.SystemRegisterCancelResponse{})
		} else {
			c.fail(invoke, refuse(csta.ErrorOperation, csta.OpInvalidCrossRefID))
		}
	case *csta.ChangeSysStatFilter:
		if i := c.registered(m.SysStatRegisterID); i >= 0 {
			c.register[i].filter = m.RequestedStatusFilter
			if inversion := cstamap.InversionOf(m.Extensions); inversion.Stated {
				c.register[i].inverted = inversion.Inverted
			}
			c.send(invoke, &csta.ChangeSysStatFilterResponse{ActualStatusFilter: m.RequestedStatusFilter})
		} else {
			c.fail(invoke, refuse(csta.ErrorOperation, csta.OpInvalidCrossRefID))
		}
	default:
		return false
	}
	return true
}

func (c *conn) systemRegister(invoke uint16, m *csta.SystemRegister, first bool) {
	if len(c.register) >= maxRegisters {
		c.fail(invoke, refuse(csta.ErrorSystemResource, csta.ResourceRegistrationLimitExceeded))
		return
	}
	r := register{id: c.mint(), types: m.RequestTypes, filter: m.RequestedStatusFilter, inverted: cstamap.InversionOf(m.Extensions).Inverted}
	answer := func() {
		if err := c.Admit(); err != nil {
			c.fail(invoke, errorCode(err))
			return
		}
		c.register = append(c.register, r)
		c.sendAlone(invoke, &csta.SystemRegisterResponse{SysStatRegisterID: r.id, ActualStatusFilter: r.filter})
		c.introduce()
	}
	if first {
		c.Hold(answer)
	} else {
		answer()
	}
}

func (c *conn) registered(id string) int {
	return slices.IndexFunc(c.register, func(r register) bool { return r.id == id })
}
