package config

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// anyConnections is a limit of connections, in number or per second, that limits nothing.
const anyConnections = math.MaxInt32

// Keys that a listener may have for itself, as listener.name.<name>.<key>.
const (
	maxConnections    = "max.connections"
	maxConnectionRate = "max.connection.creation.rate"
	maxPerIP          = "max.connections.per.ip"
	maxPerIPOverrides = "max.connections.per.ip.overrides"
	listenerPrefix    = "listener.name."
)

// ConnectionLimits is how many connections a broker serves, and how many more each second. What is not limited is
// math.MaxInt32.
type ConnectionLimits struct {
	Max   int // of all listeners together
	Rate  int
	PerIP int
	ByIP  map[string]int // instead of PerIP, by address as AddressName has it
}

// ListenerLimits are those of one listener.
type ListenerLimits struct{ Max, Rate int }

// ConnectionLimits reads the limits as they are now. A value that cannot be read, which only an older release took,
// limits nothing.
func (c *Config) ConnectionLimits(dynamic Dynamic) ConnectionLimits {
	overrides, _ := c.BrokerValue(maxPerIPOverrides, dynamic)
	byIP, _ := parseByIP(overrides)
	return ConnectionLimits{
		Max: c.connectionLimit(maxConnections, dynamic), Rate: c.connectionLimit(maxConnectionRate, dynamic),
		PerIP: c.connectionLimit(maxPerIP, dynamic), ByIP: byIP,
	}
}

// ListenerLimits reads the limits of a listener: its own, or as many as all listeners together may have.
func (c *Config) ListenerLimits(name string, dynamic Dynamic) ListenerLimits {
	own := func(key string) int {
		full := listenerPrefix + strings.ToLower(name) + "." + key
		for _, values := range []map[string]string{dynamic.Broker, dynamic.Cluster, c.values} {
			if v, ok := values[full]; ok {
				return connectionNumber(v)
			}
		}
		return c.connectionLimit(key, dynamic)
	}
	return ListenerLimits{Max: own(maxConnections), Rate: own(maxConnectionRate)}
}

func (c *Config) connectionLimit(key string, dynamic Dynamic) int {
	v, _ := c.BrokerValue(key, dynamic)
	return connectionNumber(v)
}

func connectionNumber(value string) int {
	n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
	if err != nil || n < 0 {
		return anyConnections
	}
	return int(n)
}

// parseByIP reads "address:limit,...". The error names the first part that is wrong; the others are in the result.
func parseByIP(value string) (map[string]int, error) {
	var first error
	limits := map[string]int{}
	for _, item := range SplitList(value) {
		colon := strings.LastIndexByte(item, ':')
		if colon < 0 {
			first = firstOf(first, fmt.Errorf("%s: %q is not address:limit", maxPerIPOverrides, item))
			continue
		}
		limit, err := strconv.ParseInt(strings.TrimSpace(item[colon+1:]), 10, 32)
		if err != nil || limit < 0 {
			first = firstOf(first, fmt.Errorf("%s: %q does not end in a limit", maxPerIPOverrides, item))
			continue
		}
		host := strings.Trim(strings.TrimSpace(item[:colon]), "[]")
		if host == "localhost" {
			host = "127.0.0.1"
		}
		if _, err := netip.ParseAddr(host); err != nil {
			first = firstOf(first, fmt.Errorf("%s: %q is not an IP address, and host names are "+
				"not resolved", maxPerIPOverrides, host))
			continue
		}
		limits[AddressName(host)] = int(limit)
	}
	return limits, first
}

// AddressName is an IP address in the one way to write it; what is none stays as it is.
func AddressName(host string) string {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return host
	}
	return address.Unmap().WithZone("").String()
}

// AddressBytes is an address as protocols write it, with 4 or 16 bytes. A name that is none becomes 0.0.0.0.
func AddressBytes(name string) []byte {
	address, err := netip.ParseAddr(name)
	if err != nil {
		return make([]byte, 4)
	}
	return address.Unmap().AsSlice()
}

// AddressOf is the name of an address that has 4 or 16 bytes; empty: it is none.
func AddressOf(b []byte) string {
	address, ok := netip.AddrFromSlice(b)
	if !ok {
		return ""
	}
	return address.Unmap().String()
}

func firstOf(a, b error) error {
	if a != nil {
		return a
	}
	return b
}

// FindListenerKey describes a key that a listener has for itself and that has an effect, or is nil.
func FindListenerKey(name string) *Key {
	rest, ok := strings.CutPrefix(name, listenerPrefix)
	if !ok {
		return nil
	}
	for _, own := range slices.Concat([]string{maxConnections, maxConnectionRate}, tlsKeys, saslKeys, tokenKeys) {
		if listener, ok := strings.CutSuffix(rest, "."+own); ok && listener != "" {
			key := *FindBroker(own)
			key.Name = name
			return &key
		}
	}
	return nil
}

// checkConnections checks what concerns several keys, as Kafka does.
func (c *Config) checkConnections() error {
	overrides := strings.TrimSpace(c.text(maxPerIPOverrides))
	if c.long(maxPerIP) == 0 && overrides == "" {
		return fmt.Errorf("%s: 0 rejects every address that is not listed in %s, which is empty", maxPerIP, maxPerIPOverrides)
	}
	return nil
}

// warnConnections names what of the addresses' own limits has no effect.
func (c *Config) warnConnections() []string {
	if _, err := parseByIP(c.text(maxPerIPOverrides)); err != nil {
		return []string{err.Error() + ": it has no effect"}
	}
	return nil
}
