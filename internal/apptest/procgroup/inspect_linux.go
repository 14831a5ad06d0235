package procgroup

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// Owner returns the process with a member that has the client's end of a local TCP connection. It
// returns nil if the system does not tell, or if the connection is foreign to them all.
func Owner(all []*Process, client, server net.Addr) (owner *Process, isForeign bool) {
	socket := socketOf(client, server)
	isSocket := func(file string) bool {
		target, err := os.Readlink(file)
		return err == nil && target == socket
	}
	isHidden := false // a program with capabilities, or of another user, does not show its files
	for _, p := range all {
		for _, m := range p.members() {
			files, _ := filepath.Glob(m.dir() + "/fd/*") // the pattern is valid
			_, err := os.Readlink(m.dir() + "/cwd")
			isHidden = isHidden || errors.Is(err, fs.ErrPermission)
			if slices.ContainsFunc(files, isSocket) {
				return p, false
			}
		}
	}
	// The connection may have closed meanwhile.
	return nil, !isHidden && socket != "" && socket == socketOf(client, server)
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

// WaitedForCPU is how long the members' living threads have waited for a CPU, in sum. It is 0 if the
// system does not tell.
func (p *Process) WaitedForCPU() (sum time.Duration) {
	for _, m := range p.members() {
		files, _ := filepath.Glob(m.dir() + "/task/*/schedstat")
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
