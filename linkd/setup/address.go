package setup

import (
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

var (
	isHostName = regexp.MustCompile(`^[a-z0-9_][a-z0-9_-]*(\.[a-z0-9_-]+)*\.?$`).MatchString
	isNumeric  = regexp.MustCompile(`^[0-9.]+$`).MatchString
)

// parseAddress reads a host with an optional port, which is 0 if absent.
func parseAddress(text string) (host string, port int, err error) {
	host, digits, err := net.SplitHostPort(text)
	if err != nil {
		host = text
		if strings.HasPrefix(text, "[") && strings.HasSuffix(text, "]") {
			host = text[1 : len(text)-1]
		}
	} else if port, err = strconv.Atoi(digits); err != nil || port < 1 || port > 65535 {
		return "", 0, invalid("%q has no valid port: use 1 to 65535", text)
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.Zone() == "" && !ip.IsUnspecified() && !ip.IsMulticast() {
		return ip.Unmap().String(), port, nil
	}
	if host = strings.ToLower(host); !isHostName(host) || isNumeric(host) {
		return "", 0, invalid("%q is not a host's address: write a name or an IP address, such as 10.0.0.1, pbx:5038 or [fd00::1]:5038", text)
	}
	return host, port, nil
}

func joinAddress(host string, port int) string { return net.JoinHostPort(host, strconv.Itoa(port)) }

// bracketed encloses an IPv6 address, so that its last group is not taken for a port or a path.
func bracketed(host string) string {
	if strings.Contains(host, ":") {
		return "[" + host + "]"
	}
	return host
}

// splitAddress splits an address of a checked configuration.
func splitAddress(address string) (host string, port int) {
	host, digits, _ := net.SplitHostPort(address)
	port, _ = strconv.Atoi(digits)
	return host, port
}

func isNetwork(text string) bool {
	_, notAddress := netip.ParseAddr(text)
	_, notPrefix := netip.ParsePrefix(text)
	return notAddress == nil || notPrefix == nil
}

// isIPAddress reports whether text is an IP address, with or without a port or a prefix length.
func isIPAddress(text string) bool {
	_, err := netip.ParseAddrPort(text)
	return err == nil || isNetwork(strings.Trim(text, "[]"))
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}
