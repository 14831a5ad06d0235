//go:build !unix

package procgroup

// HasSignals reports whether Terminate, Pause and Resume do what their names say.
const HasSignals = false

// Kill begins to kill the command and its descendants.
func (p *Process) Kill() { p.cancel() }

// Terminate is Kill: these systems have no SIGTERM.
func (p *Process) Terminate() { p.Kill() }

// Pause does nothing.
func (p *Process) Pause() {}

// Resume does nothing.
func (p *Process) Resume() {}

// HasMembers reports false: Terminate has killed all descendants.
func (p *Process) HasMembers() bool { return false }
