package client

import "slices"

// HasDied reports whether the member of a consumer group on a host has died permanently.
func (a *Clients) HasDied(host string) bool {
	return slices.ContainsFunc(a.members, func(m *member) bool { return m.dead && m.Name == host })
}
