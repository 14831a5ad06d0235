package procgroup

import (
	"bytes"
	"os"
	"slices"
	"strconv"
)

// member is a living process that belongs to a command.
type member struct{ pid, parent, group int }

func (m member) dir() string { return "/proc/" + strconv.Itoa(m.pid) }

// members returns the processes of the command's group, those with its mark, and the descendants of
// both. timeout and setsid leave the group, and env -i drops the mark.
//
// A zombie is no member. It stays for ever where process 1 reaps no orphans, as in some containers.
func (p *Process) members() (all []member) {
	var others []member
	for _, m := range youngProcesses() {
		environment, _ := os.ReadFile(m.dir() + "/environ")
		if m.group == p.pid || bytes.Contains(environment, []byte(p.mark)) {
			all = append(all, m)
		} else {
			others = append(others, m)
		}
	}
	for i := 0; i < len(all); i++ {
		others = slices.DeleteFunc(others, func(m member) bool {
			if m.parent == all[i].pid {
				all = append(all, m)
			}
			return m.parent == all[i].pid
		})
	}
	return all
}

// youngProcesses returns the living processes that did not start before this one.
func youngProcesses() (all []member) {
	const state, parent, group, threads, startTime = 0, 1, 2, 17, 19 // fields after the name
	_, ownStart := stat("self")
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		f := statFields(e.Name())
		number := func(field int) int { n, _ := strconv.Atoi(f[field]); return n }
		if len(f) > startTime && uint64(number(startTime)) >= ownStart &&
			(f[state] != "Z" || number(threads) > 1) {
			all = append(all, member{pid, number(parent), number(group)})
		}
	}
	return all
}

// outsiders returns the members that a signal to the group misses.
func (p *Process) outsiders() (pids []int) {
	for _, m := range p.members() {
		if m.group != p.pid {
			pids = append(pids, m.pid)
		}
	}
	return pids
}

// HasMembers reports whether a process of the command is left.
func (p *Process) HasMembers() bool { return p.members() != nil }
