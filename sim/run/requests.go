package run

import (
	"strconv"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/client"
)

// RequestCounts is how many requests of simulated clients a node responded to, by API and version,
// as in "Produce/9".
type RequestCounts map[string]int

func requestName(a *wire.API, version int16) string {
	return a.Name + "/" + strconv.Itoa(int(version))
}

func requestCounts(clients *client.Clients) (c RequestCounts) {
	for i := range wire.APIs {
		a := &wire.APIs[i]
		for v := a.Min; v <= a.Max; v++ {
			if n := clients.Responses(a.Key, v); n > 0 {
				c.add(requestName(a, v), n)
			}
		}
	}
	return c
}

func (c *RequestCounts) add(name string, n int) {
	if *c == nil {
		*c = RequestCounts{}
	}
	(*c)[name] += n
}

func (c *RequestCounts) addAll(o RequestCounts) {
	for name, n := range o { // order: a sum
		c.add(name, n)
	}
}

// Never lists the versions in the API table that have no count, in the order of the table.
func (c RequestCounts) Never() []string {
	never := []string{}
	for i := range wire.APIs {
		a := &wire.APIs[i]
		for v := a.Min; v <= a.Max; v++ {
			if name := requestName(a, v); c[name] == 0 {
				never = append(never, name)
			}
		}
	}
	return never
}
