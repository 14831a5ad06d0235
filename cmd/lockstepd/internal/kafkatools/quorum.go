package kafkatools

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type (
	quorumState  = kmsg.DescribeQuorumResponseTopicPartition
	replicaState = kmsg.DescribeQuorumResponseTopicPartitionReplicaState
)

type quorumTool struct{ *tool }

// runMetadataQuorum is "kafka-metadata-quorum.sh".
func runMetadataQuorum(args []string, stdout, stderr io.Writer) int {
	const usage = "describe (--status | --replication)"
	t := quorumTool{newTool("kafka-metadata-quorum.sh", usage, stdout, stderr)}
	t.acceptControllers()
	t.flags.Bool("status", false, "print the leader, the voters and the largest lag")
	t.flags.Bool("replication", false, "print the log end offset and the lag of each node")
	t.flags.Bool("human-readable", false, "with --replication: print times as an age")
	return t.main(args, t.check, t.run)
}

func (t quorumTool) check() error {
	if t.flags.NArg() != 1 || t.flags.Arg(0) != "describe" {
		return fmt.Errorf("the command must be describe, not %q", t.flags.Args())
	}
	_, err := t.exactlyOne("status", "replication")
	return cmp.Or(err, t.onlyWith("replication", "human-readable"))
}

func (t quorumTool) run(ctx context.Context, client *kgo.Client) error {
	cluster, err := t.describeCluster(ctx, client, false)
	if err != nil {
		return err
	}
	if t.controllers != "" {
		if client, err = t.activeController(cluster); err != nil {
			return err
		}
		defer client.Close()
	}
	q, nodes, err := describeQuorum(ctx, client)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(q.CurrentVoters, func(r replicaState) bool {
		return r.ReplicaID == q.LeaderID
	})
	if at < 0 {
		return fmt.Errorf("leader %d is not among the voters", q.LeaderID)
	}
	if t.has("status") {
		t.printStatus(cluster.ClusterID, q, q.CurrentVoters[at], nodes)
	} else {
		t.printReplication(q, q.CurrentVoters[at])
	}
	return nil
}

// activeController connects to the quorum's leader. A broker forwards DescribeQuorum to it, but a
// standby controller does not.
func (t quorumTool) activeController(cluster *kmsg.DescribeClusterResponse) (*kgo.Client, error) {
	for _, n := range cluster.Brokers {
		if n.NodeID == cluster.ControllerID {
			return t.newClient(net.JoinHostPort(n.Host, fmt.Sprint(n.Port)))
		}
	}
	return nil, errors.New("the controller knows no active controller")
}

func describeQuorum(
	ctx context.Context, client *kgo.Client,
) (*quorumState, []kmsg.DescribeQuorumResponseNode, error) {
	raw, err := requestAnySeed(ctx, client, seam.QuorumRequest())
	if err != nil {
		return nil, nil, err
	}
	resp := raw.(*kmsg.DescribeQuorumResponse)
	q, err := seam.QuorumOf(resp, responseError)
	return q, resp.Nodes, err
}

func (t quorumTool) printStatus(
	clusterID string, q *quorumState, leader replicaState, nodes []kmsg.DescribeQuorumResponseNode,
) {
	last := slices.MinFunc(q.CurrentVoters, func(a, b replicaState) int {
		return cmp.Compare(a.LogEndOffset, b.LogEndOffset)
	})
	lagMs := leader.LastCaughtUpTimestamp - last.LastCaughtUpTimestamp
	if last.ReplicaID == leader.ReplicaID {
		lagMs = 0
	} else if min(leader.LastCaughtUpTimestamp, last.LastCaughtUpTimestamp) < 0 {
		lagMs = -1
	}
	line := func(name string, value any) { printf(t.stdout, "%-24s%v\n", name+":", value) }
	line("ClusterId", clusterID)
	line("LeaderId", q.LeaderID)
	line("LeaderEpoch", q.LeaderEpoch)
	line("HighWatermark", q.HighWatermark)
	line("MaxFollowerLag", leader.LogEndOffset-last.LogEndOffset)
	line("MaxFollowerLagTimeMs", lagMs)
	line("CurrentVoters", formatReplicas(q.CurrentVoters, nodes))
	line("CurrentObservers", formatReplicas(q.Observers, nodes))
}

func formatReplicas(replicas []replicaState, nodes []kmsg.DescribeQuorumResponseNode) string {
	var all []string
	for _, r := range replicas {
		text := fmt.Sprintf(`{"id": %d`, r.ReplicaID)
		if r.ReplicaDirectoryID != [16]byte{} {
			text += fmt.Sprintf(`, "directoryId": %q`, formatUUID(r.ReplicaDirectoryID))
		}
		if endpoints := endpointsOf(r.ReplicaID, nodes); len(endpoints) > 0 {
			text += `, "endpoints": [` + strings.Join(endpoints, ", ") + "]"
		}
		all = append(all, text+"}")
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func endpointsOf(id int32, nodes []kmsg.DescribeQuorumResponseNode) (quoted []string) {
	for _, n := range nodes {
		for _, l := range n.Listeners {
			if n.NodeID == id {
				address := net.JoinHostPort(l.Host, fmt.Sprint(l.Port))
				quoted = append(quoted, fmt.Sprintf("%q", l.Name+"://"+address))
			}
		}
	}
	return quoted
}

func (t quorumTool) printReplication(q *quorumState, leader replicaState) {
	out := table{separator: "\t", columns: []column{
		{"NodeId", 0}, {"DirectoryId", 0}, {"LogEndOffset", 0}, {"Lag", 0},
		{"LastFetchTimestamp", 0}, {"LastCaughtUpTimestamp", 0}, {"Status", 0},
	}}
	when := func(unixMs int64) any {
		if unixMs < 0 || !t.has("human-readable") {
			return unixMs
		}
		return fmt.Sprintf("%d ms ago", max(time.Now().UnixMilli()-unixMs, 0))
	}
	add := func(r replicaState, status string) {
		out.add(r.ReplicaID, formatUUID(r.ReplicaDirectoryID), r.LogEndOffset,
			leader.LogEndOffset-r.LogEndOffset, when(r.LastFetchTimestamp),
			when(r.LastCaughtUpTimestamp), status)
	}
	add(leader, "Leader")
	for _, r := range q.CurrentVoters {
		if r.ReplicaID != leader.ReplicaID {
			add(r, "Follower")
		}
	}
	for _, r := range q.Observers {
		add(r, "Observer")
	}
	out.print(t.stdout)
}

func formatUUID(id [16]byte) string { return base64.RawURLEncoding.EncodeToString(id[:]) }
