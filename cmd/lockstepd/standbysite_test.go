package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/admin/standby"
)

// standbySite is the nodes of a standby. Each runs a follower, and a broker after its promotion.
type standbySite struct {
	t       *testing.T
	nodes   []*proc
	members []string // for --nodes
}

var ownConfig = []string{"--config", "server.properties"}

// newStandby writes the configurations of nodes that are brokers and voters.
func newStandby(t *testing.T, n int, extra string) *standbySite {
	t.Helper()
	s, ports := &standbySite{t: t}, freePorts(t, 3*n)
	var voters []string
	for i := range n {
		voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", i+1, ports[n+i]))
	}
	for i := range n {
		p := newProc(t, fmt.Sprint("standby node ", i+1))
		write(t, filepath.Join(p.dir, "server.properties"), fmt.Sprintf("node.id=%d\n"+
			"listeners=PLAINTEXT://127.0.0.1:%d,CONTROLLER://127.0.0.1:%d\n"+
			"http.listeners=127.0.0.1:%d\ncontroller.quorum.voters=%s\n%s",
			i+1, ports[i], ports[n+i], ports[2*n+i], strings.Join(voters, ","), extra))
		s.nodes = append(s.nodes, p)
		s.members = append(s.members, fmt.Sprintf("%d@127.0.0.1:%d", i+1, ports[2*n+i]))
	}
	return s
}

// follow starts the followers, and waits for a cut.
func (s *standbySite) follow(seeds []string, args ...string) *standbySite {
	s.t.Helper()
	args = slices.Concat([]string{"standby", "follow"}, ownConfig, args,
		[]string{"--bootstrap-server", strings.Join(seeds, ",")})
	if len(s.nodes) > 1 {
		args = append(args, "--nodes", strings.Join(s.members, ","))
	}
	for _, p := range s.nodes {
		p.args = args
		p.start()
	}
	s.awaitCut()
	return s
}

// run runs a command of lockstepd standby on a node.
func (s *standbySite) run(p *proc, args ...string) (code int, out string) {
	s.t.Helper()
	return runCommand(s.t, p.dir, slices.Concat([]string{"standby"}, args, ownConfig)...)
}

// expect checks the exit code of a command, and parts of its output.
func (s *standbySite) expect(p *proc, line string, code int, parts ...string) {
	s.t.Helper()
	got, out := s.run(p, strings.Fields(line)...)
	lacks := func(part string) bool { return !strings.Contains(out, part) }
	if got != code || slices.ContainsFunc(parts, lacks) {
		s.t.Fatalf("standby %s: exit code %d, want %d and %q:\n%s", line, got, code, parts, out)
	}
}

// status is empty before the first follower has reached the source.
func (s *standbySite) status() (status standbyStatus) {
	_, out := s.run(s.nodes[0], "status", "--json")
	_ = json.Unmarshal([]byte(out), &status)
	return status
}

// awaitCut waits until all nodes have the records and settings that the source has by now.
func (s *standbySite) awaitCut() {
	s.t.Helper()
	now := time.Now()
	eventually(s.t, "the standby has a new cut", func() bool {
		status := s.status()
		isBehind := func(n *standby.Status) bool { return n.Find(status.Cut).SettingsRead.Before(now) }
		return status.OK && status.AsOf.After(now) && !slices.ContainsFunc(status.Nodes, isBehind)
	})
}

// promote promotes and starts some nodes, and returns their addresses. Only the first one gets the
// flag --planned.
func (s *standbySite) promote(nodes []*proc, args ...string) (seeds []string) {
	s.t.Helper()
	var first standby.Promotion
	for i, p := range nodes {
		code, out := s.run(p, slices.Concat([]string{"promote", "--yes", "--json"}, args)...)
		s.t.Logf("%s:\n%s", p.name, out)
		if code != exitOK {
			s.t.Fatalf("promoting %s: exit code %d", p.name, code)
		}
		if i == 0 {
			mustSucceed(s.t, json.Unmarshal([]byte(out[strings.Index(out, "{"):]), &first))
			args = slices.DeleteFunc(args, func(arg string) bool { return arg == "--planned" })
			args = append(args, "--cut", fmt.Sprint(first.Cut))
		}
	}
	for _, p := range nodes {
		if p.running() && p.awaitExit() != exitOK {
			s.t.Fatalf("the follower of %s has failed", p.name)
		}
		p.args = ownConfig
	}
	startAll(nodes)
	return addrs(nodes)
}
