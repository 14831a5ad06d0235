package procgroup

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Owner returns the process whose group has the client's end of a local TCP connection. It returns
// nil if none has, or if the system does not tell.
func Owner(all []*Process, client, server net.Addr) *Process {
	socket := socketOf(client, server)
	for _, p := range all {
		for _, dir := range p.members() {
			files, _ := filepath.Glob(dir + "/fd/*") // the pattern is valid
			isSocket := func(file string) bool {
				target, err := os.Readlink(file)
				return err == nil && target == socket
			}
			if slices.ContainsFunc(files, isSocket) {
				return p
			}
		}
	}
	return nil
}

// socketOf returns the name of a client's socket in /proc/PID/fd; empty if there is none.
func socketOf(client, server net.Addr) string {
	const local, remote, inode = 1, 2, 9 // fields of a line
	from, isTCP := client.(*net.TCPAddr)
	to, isAlsoTCP := server.(*net.TCPAddr)
	if !isTCP || !isAlsoTCP {
		return ""
	}
	fromPort, toPort := fmt.Sprintf(":%04X", from.Port), fmt.Sprintf(":%04X", to.Port)
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		text, _ := os.ReadFile(table) // a system without IPv6 has no second table
		for line := range strings.Lines(string(text)) {
			f := strings.Fields(line)
			if len(f) > inode && f[inode] != "0" && strings.HasSuffix(f[local], fromPort) &&
				strings.HasSuffix(f[remote], toPort) {
				return "socket:[" + f[inode] + "]"
			}
		}
	}
	return ""
}

// members returns the directories in /proc of the group's processes.
func (p *Process) members() (dirs []string) {
	const group = 2 // the field after the name
	all, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range all {
		f := statFields(filepath.Base(dir))
		if len(f) > group && f[group] == strconv.Itoa(p.pid) {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// WaitedForCPU is how long the group's living threads have waited for a CPU, in sum. It is 0 if the
// system does not tell.
func (p *Process) WaitedForCPU() (sum time.Duration) {
	for _, dir := range p.members() {
		files, _ := filepath.Glob(dir + "/task/*/schedstat")
		for _, file := range files {
			text, _ := os.ReadFile(file)
			var ran, waited time.Duration
			if _, err := fmt.Sscan(string(text), &ran, &waited); err == nil {
				sum += waited
			}
		}
	}
	return sum
}
