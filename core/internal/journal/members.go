package journal

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/disk"
)

// member is a file that a replay may write to. The journal keeps it open for the checkpoint.
type member struct {
	name       string
	owner      Owner
	file       disk.File
	end        int64  // of its last entry
	holds      int    // its unfinished entries, and the journal's files that list it
	generation uint64 // of the last file that has listed it
	syncedIn   int    // the last Journal.round that has fsynced it
}

// members has the members by their directory.
type members map[string][]*member

func directoryOf(name string) string {
	dir, _, _ := strings.Cut(name, "/")
	return dir
}

// hold returns the member for a new entry.
func (ms members) hold(name string, owner Owner, f disk.File) *member {
	dir := directoryOf(name)
	for _, m := range ms[dir] {
		if m.name == name && m.file == f {
			m.holds++
			return m
		}
	}
	f.Retain()
	m := &member{name: name, owner: owner, file: f, holds: 1}
	ms[dir] = append(ms[dir], m)
	return m
}

// enter lists a member in a file of the journal, before an entry is written there.
func (m *member) enter(f *file) {
	if m.generation != f.generation {
		m.generation, f.members = f.generation, append(f.members, m)
		m.holds++
	}
}

func (ms members) drop(m *member) {
	if m.holds--; m.holds > 0 {
		return
	}
	m.file.Close()
	dir := directoryOf(m.name)
	if ms[dir] = slices.DeleteFunc(ms[dir], func(x *member) bool { return x == m }); len(ms[dir]) == 0 {
		delete(ms, dir)
	}
}

// has reports whether a name is a member's, or its directory's.
func (ms members) has(name string) bool {
	dir := directoryOf(name)
	return slices.ContainsFunc(ms[dir], func(m *member) bool { return name == dir || name == m.name })
}
