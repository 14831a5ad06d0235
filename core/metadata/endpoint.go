package metadata

import (
	"strconv"
	"strings"
)

// Addr is the endpoint as "host:port".
func (e Endpoint) Addr() string {
	host := e.Host
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(int(e.Port))
}
