//go:build memory && linux

package flood

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// settings let the flood's user do everything, and shorten waits. They change no limit.
const settings = `
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FLOOD:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
sasl.enabled.mechanisms=PLAIN
listener.name.flood.plain.sasl.jaas.config=\
  org.apache.kafka.common.security.plain.PlainLoginModule required user_flood="secret";
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
super.users=User:ANONYMOUS
delegation.token.secret.key=secret
http.profiles.enable=true
connection.failed.authentication.delay.ms=0
broker.session.timeout.ms=4000
broker.heartbeat.interval.ms=200
group.initial.rebalance.delay.ms=0
group.streams.initial.rebalance.delay.ms=0
group.consumer.assignment.interval.ms=0
group.share.assignment.interval.ms=0
group.streams.assignment.interval.ms=0
`

// sizedSettings are those that depend on the number of nodes and coordinators.
func sizedSettings(nodes, coordinators int) (lines []string) {
	for _, topic := range []string{
		"offsets.topic", "transaction.state.log", "share.coordinator.state.topic",
	} {
		lines = append(lines, fmt.Sprint(topic, ".replication.factor=", nodes),
			fmt.Sprint(topic, ".num.partitions=", coordinators))
	}
	return append(lines, fmt.Sprint("default.replication.factor=", nodes),
		fmt.Sprint("transaction.state.log.min.isr=", nodes/2+1),
		fmt.Sprint("share.coordinator.state.topic.min.isr=", nodes/2+1))
}

// node is a lockstepd whose cap is its memory.max.bytes. The floods use its second listener, and
// the neighbour and other nodes the first.
type node struct {
	*harness.Capped // the latest start
	member          *harness.Node
	isKilled        bool // by the test
}

func newNode(member *harness.Node) *node {
	n := &node{member: member}
	member.SecondListener, member.Spawn = "FLOOD", n.spawn
	member.Settings = []string{
		fmt.Sprint("memory.max.bytes=", memoryCap), "http.listeners=" + member.HTTPAddr,
	}
	return n
}

func (n *node) spawn(cmd *exec.Cmd, logFile string) (_ *harness.Process, err error) {
	if n.Capped, err = harness.StartCapped(cmd, logFile, memoryCap); err != nil {
		return nil, err
	}
	n.isKilled = false
	return n.Process, nil
}

func (n *node) kill() {
	n.isKilled = true
	n.Kill()
}

// askCoordinators fails while a group or transaction coordinator is loading.
func (n *node) askCoordinators() error {
	c := newClient(n)
	defer c.close()
	_, groups := c.request(n.member.Addr, "admin",
		&kmsg.ListGroupsRequest{StatesFilter: []string{"Dead"}})
	_, transactions := c.request(n.member.Addr, "admin",
		&kmsg.ListTransactionsRequest{StateFilters: []string{"Dead"}})
	return errors.Join(groups, transactions)
}

// failure returns why the node is not running, or nil.
func (n *node) failure() error {
	if n.Capped == nil {
		return nil
	}
	if err := n.Exceeded(); err != nil || n.Running() {
		return err
	}
	return fmt.Errorf("the node has exited: %v\n%s", n.Wait(), harness.Tail(n.Log()))
}

// heap returns the bytes that a garbage collection leaves. For a release without profiles it
// returns all anonymous memory.
func (n *node) heap() (int64, error) {
	var bytes int64
	for range 2 { // a sync.Pool survives one collection
		page, err := n.get("/debug/pprof/heap?gc=1&debug=1")
		if bytes = sumOf(string(page), "# HeapAlloc"); bytes <= maxHeap {
			return cmp.Or(bytes, n.Memory()), err
		}
	}
	return bytes, fmt.Errorf("the heap has %d KiB between requests; the limit is %d KiB",
		bytes>>10, maxHeap>>10)
}

// counted returns the bytes of the clients' state, by the node's own count.
func (n *node) counted() (int64, error) {
	page, err := n.get("/metrics")
	return sumOf(string(page), "lockstep_memory_state_used_bytes"), err
}

func (n *node) get(path string) ([]byte, error) {
	resp, err := (&http.Client{Timeout: patience}).Get("http://" + n.member.HTTPAddr + path)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(resp.Body)
}

// sumOf adds up the numbers that end the lines of a metric.
func sumOf(page, metric string) (sum int64) {
	for line := range strings.Lines(page) {
		if strings.HasPrefix(line, metric+" ") || strings.HasPrefix(line, metric+"{") {
			words := strings.Fields(line)
			value, _ := strconv.ParseFloat(words[len(words)-1], 64)
			sum += int64(value)
		}
	}
	return sum
}
