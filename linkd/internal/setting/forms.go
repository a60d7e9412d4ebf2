package setting

import (
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
)

// form is a shape that a text must have.
type form struct {
	says string
	fits func(string) bool
}

var (
	isName   = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`).MatchString
	isDigits = regexp.MustCompile(`^[0-9]{1,18}$`).MatchString

	isVariable = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9._]{0,31}$`).MatchString
)

// isDN is no regular expression, because an import calls it for each number.
func isDN(s string) bool {
	return s != "" && len(s) <= 64 && !strings.ContainsFunc(s, func(r rune) bool { return r < '!' || r > '~' })
}

// IsNumbers reports whether a text is a number, a range or a prefix, as in a client's dns.
func IsNumbers(s string) bool {
	from, to, isRange := strings.Cut(s, "-")
	isRange = isRange && isDigits(from) && isDigits(to)
	return isDN(s) && (!isRange || len(from) == len(to) && from <= to)
}

var forms = map[string]form{
	"name": {
		"1 to 63 letters, digits, '.', '_' or '-', the first a letter or digit",
		isName,
	},
	"switch": {`the name of a switch, or "*" for all`, func(s string) bool { return s == "*" || isName(s) }},
	"listen": {"host:port or :port", func(s string) bool { return isAddress(s, true) }},
	"dial":   {"host:port", func(s string) bool { return isAddress(s, false) }},
	"ip_port": {"an IP address with a port", func(s string) bool {
		at, err := netip.ParseAddrPort(s)
		return err == nil && at.Port() > 0
	}},
	"prefix": {
		"an IP address or a prefix like 10.1.0.0/16",
		func(s string) bool {
			_, addrErr := netip.ParseAddr(s)
			_, prefixErr := netip.ParsePrefix(s)
			return addrErr == nil || prefixErr == nil
		},
	},
	"dn": {
		"1 to 64 printable ASCII characters without spaces",
		isDN,
	},
	"numbers": {"a number, a range like 1000-1999, or a prefix like 70*", IsNumbers},
	"origin": {"an http or https URL without a path", func(s string) bool {
		u, err := url.Parse(s)
		return err == nil && len(s) <= 255 && (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && strings.TrimSuffix(s, "/") == u.Scheme+"://"+u.Host
	}},
	"dialled": {"site:number, like east:82000", func(s string) bool {
		site, number, ok := strings.Cut(s, ":")
		return ok && isName(site) && isDN(number)
	}},
	"digits": {"1 to 18 digits", isDigits},
	"linger": {`a duration in whole units up to 168h like "90s" or "1m30s", "0", or "forever"`, func(s string) bool {
		_, ok := fsm.ParseLinger(s)
		return ok
	}},
	"keepalive": {"0s (off) or 1s..10m", func(s string) bool {
		d, err := time.ParseDuration(s)
		return err == nil && (d == 0 || d >= time.Second && d <= 10*time.Minute)
	}},
	"syslog": {"udp://host:port, tcp://host:port or tls://host:port", func(s string) bool {
		network, address, _ := strings.Cut(s, "://")
		return slices.Contains([]string{"udp", "tcp", "tls"}, network) && isAddress(address, false)
	}},
	"member": {"an Asterisk interface with {dn} for the DN, like Local/{dn}@from-queue/n", func(s string) bool {
		return len(s) <= 255 && strings.Contains(s, "{dn}") && strings.ContainsAny(s, "/:") && !strings.ContainsAny(s, " \t\r\n\x00,&")
	}},
	"sound": {"name=file, like welcome=custom/welcome", regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}=[A-Za-z0-9._/-]{1,190}$`).MatchString},
	"audio": {"name=URL, like welcome=http://media.example/welcome.wav", regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}=(https?|file)://[!-+\--~]{1,180}$`).MatchString},
	"variable": {"up to 32 letters, digits, '.' or '_', the first a letter, and not HOLDLINE_...", func(s string) bool {
		return isVariable(s) && !strings.HasPrefix(s, "HOLDLINE_")
	}},
	"domain": {"a domain or context: up to 255 letters, digits, '.', '_' or '-', the first a letter or digit", IsDomain},
	"text":   {"1 to 255 bytes", func(s string) bool { return s != "" && len(s) <= 255 }},
}

// isAddress: a listener may leave the host out and take port 0, any free one.
func isAddress(s string, listen bool) bool {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return false
	}
	n, err := strconv.ParseUint(port, 10, 16)
	return err == nil && (listen || host != "" && n > 0)
}

// HasNumber reports whether a number, a range or a prefix covers a number.
func HasNumber(numbers, number string) bool {
	if prefix, ok := strings.CutSuffix(numbers, "*"); ok {
		return strings.HasPrefix(number, prefix)
	}
	from, to, isRange := strings.Cut(numbers, "-")
	isRange = isRange && strings.Trim(number, "0123456789") == "" && len(from) == len(number) && len(to) == len(number)
	return numbers == number || isRange && from <= number && number <= to
}

var domain = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,254}$`)

// IsDomain reports whether s has the form of a SIP domain or a dialplan context.
func IsDomain(s string) bool { return domain.MatchString(s) }
