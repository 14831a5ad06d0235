// Package netns gives each node a network namespace, and filters its packets with nftables.
// The namespaces have no names and no link to the machine's network. They end with the process.
package netns

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// Clients is the host number of this process.
const Clients = 100

// Address returns the IP address of a host.
func Address(host int32) string { return fmt.Sprint("192.0.2.", host) }

// CreateBridge creates the bridge that joins all hosts. It fails unless this process has a new
// namespace, as Isolate provides.
func CreateBridge(ctx context.Context) error {
	links, err := net.Interfaces()
	if err != nil {
		return err
	}
	if slices.ContainsFunc(links, func(l net.Interface) bool { return l.Flags&net.FlagUp != 0 }) {
		return errors.New("the network namespace of this process is not new")
	}
	return script(harness.Command(ctx, "ip", "-batch", "-"), `link set lo up
		link add name hub up type bridge
		address add %s/24 dev hub`, Address(Clients))
}

// Host is a namespace on the bridge.
type Host struct{ path string }

// NewHost creates the host with Address(number). Call CreateBridge first.
func NewHost(ctx context.Context, number int32) (*Host, error) {
	path, err := newNamespace()
	if err != nil {
		return nil, err
	}
	if err := script(harness.Command(ctx, "ip", "-batch", "-"),
		"link add name host%d up master hub type veth peer name eth0 netns %s", number, path,
	); err != nil {
		return nil, err
	}
	h := &Host{path}
	return h, script(h.Command(ctx, "ip", "-batch", "-"), `link set lo up
		link set eth0 up
		address add %s/24 dev eth0`, Address(number))
}

// Command returns a command that runs on the host. Its process is the program itself.
func (h *Host) Command(ctx context.Context, args ...string) *exec.Cmd {
	return harness.Command(ctx, "nsenter", append([]string{"--net=" + h.path, "--"}, args...)...)
}

// Filter selects TCP packets of a host.
type Filter struct {
	Peers   []int32
	In, Out bool
	Percent int
	Reject  bool // the sender gets a reset

	AboveBytes int // only packets that are longer; 0: all
	AboveRate  int // only packets beyond so many bytes a second in their direction; 0: all
}

// Block drops or rejects packets until Unblock.
func (h *Host) Block(ctx context.Context, f Filter) error {
	var peers []string
	for _, peer := range f.Peers {
		peers = append(peers, Address(peer))
	}
	action := "counter name hits drop"
	if f.Reject { // the resets themselves must pass
		action = "tcp flags & rst == 0 counter name hits reject with tcp reset"
	}
	if f.AboveRate > 0 {
		action = fmt.Sprintf("limit rate over %d bytes/second %s", f.AboveRate, action)
	}
	if f.AboveBytes > 0 {
		action = fmt.Sprintf("meta length > %d %s", f.AboveBytes, action)
	}
	chain := func(wanted bool, hook, field string) string {
		if !wanted {
			return ""
		}
		return fmt.Sprintf(`chain %s { type filter hook %[1]s priority 0
			ip %s { %s } meta l4proto tcp numgen random mod 100 <= %d %s; }`,
			hook, field, strings.Join(peers, ", "), f.Percent-1, action)
	}
	return script(h.Command(ctx, "nft", "-f", "-"), "table ip chaos { counter hits {}\n%s\n%s\n}",
		chain(f.In, "input", "saddr"), chain(f.Out, "output", "daddr"))
}

// Unblock removes the filter, and returns the number of packets that it has blocked.
func (h *Host) Unblock(ctx context.Context) (packets int, err error) {
	var list struct {
		Nftables []struct{ Counter struct{ Packets int } }
	}
	out, err := h.Command(ctx, "nft", "--json", "list counter ip chaos hits").Output()
	if err == nil {
		err = json.Unmarshal(out, &list)
	}
	if err != nil {
		return 0, fmt.Errorf("reading the counter of nft: %w", err)
	}
	for _, item := range list.Nftables {
		packets += item.Counter.Packets
	}
	return packets, harness.Run(h.Command(ctx, "nft", "delete table ip chaos"))
}

// Available returns an error that names a missing prerequisite.
func Available(ctx context.Context) error {
	probe := harness.Command(ctx, "nft", "list tables")
	if err := Isolate(probe); err != nil {
		return err
	}
	for _, program := range []string{"nft", "ip", "nsenter"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is not in PATH", program)
		}
	}
	if err := probe.Run(); err != nil {
		return fmt.Errorf("it needs root or user namespaces, and nftables in the kernel: %w", err)
	}
	return nil
}

func script(cmd *exec.Cmd, format string, args ...any) error {
	cmd.Stdin = strings.NewReader(fmt.Sprintf(format, args...) + "\n")
	return harness.Run(cmd)
}
