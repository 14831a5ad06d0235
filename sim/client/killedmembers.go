package client

import "slices"

// KillMember crashes the member of a consumer group on a host: it sends no LeaveGroup and commits
// nothing more. The result starts a new process there. It is nil if no member runs on the host.
func (a *Clients) KillMember(host string) (restart func()) {
	at := slices.IndexFunc(a.members, func(m *member) bool { return m.Name == host })
	if at < 0 || a.members[at].state == out {
		return nil
	}
	m := a.members[at]
	a.Note(m.Loop.ID(), "member-crashed", m.id)
	m.wasKilled = true
	m.end()
	return func() { m.Loop.After(0, m.enter) }
}

// WasKilled reports whether KillMember has ever crashed the member on a host.
func (a *Clients) WasKilled(host string) bool {
	return slices.ContainsFunc(a.members, func(m *member) bool {
		return m.wasKilled && m.Name == host
	})
}
