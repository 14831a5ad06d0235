package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// controllerEndpoints is the endpoint type of controllers in DescribeCluster.
const controllerEndpoints = 2

type clusterTool struct {
	*tool
	id     int32
	fenced bool
}

// runCluster is "kafka-cluster.sh".
func runCluster(args []string, stdout, stderr io.Writer) int {
	const usage = "cluster-id | list-endpoints | unregister --id N"
	t := &clusterTool{tool: newTool("kafka-cluster.sh", usage, stdout, stderr)}
	t.acceptControllers()
	t.flags.StringVar(&t.commandConfig, "config", "", "same as --command-config `file`")
	t.flags.Int32VarP(&t.id, "id", "i", 0, "with unregister: `id` of a broker that was removed")
	t.flags.BoolVar(&t.fenced, "include-fenced-brokers", false, "with list-endpoints: list them too")
	return t.main(args, t.check, t.run)
}

func (t *clusterTool) check() error {
	switch command := t.flags.Arg(0); {
	case t.flags.NArg() != 1 ||
		!slices.Contains([]string{"cluster-id", "list-endpoints", "unregister"}, command):
		return fmt.Errorf("the command must be cluster-id, list-endpoints or unregister, not %q",
			t.flags.Args())
	case command == "unregister" && (!t.has("id") || t.controllers != ""):
		return errors.New("unregister requires --id and --bootstrap-server")
	case t.fenced && t.controllers != "":
		return errors.New("--include-fenced-brokers requires --bootstrap-server")
	}
	return nil
}

func (t *clusterTool) run(ctx context.Context, client *kgo.Client) error {
	if t.flags.Arg(0) == "unregister" {
		return t.unregister(ctx, client)
	}
	cluster, err := t.describeCluster(ctx, client, t.fenced)
	if err != nil {
		return err
	}
	if t.flags.Arg(0) == "cluster-id" {
		printf(t.stdout, "Cluster ID: %s\n", cluster.ClusterID)
	} else {
		t.listEndpoints(cluster.Brokers)
	}
	return nil
}

func (t *clusterTool) listEndpoints(nodes []kmsg.DescribeClusterResponseBroker) {
	out := table{columns: []column{
		{"ID", 10}, {"HOST", 0}, {"PORT", 10}, {"RACK", 10}, {"STATE", 10}, {"ENDPOINT_TYPE", 0},
	}}
	slices.SortFunc(nodes, func(a, b kmsg.DescribeClusterResponseBroker) int {
		return cmp.Compare(a.NodeID, b.NodeID)
	})
	for _, n := range nodes {
		state, kind := "unfenced", "broker"
		if n.IsFenced {
			state = "fenced"
		}
		if t.controllers != "" {
			kind = "controller"
		}
		out.add(n.NodeID, n.Host, n.Port, orElse(n.Rack, "null"), state, kind)
	}
	if t.controllers != "" {
		out.without("STATE")
	}
	out.print(t.stdout)
}

func (t *clusterTool) unregister(ctx context.Context, client *kgo.Client) error {
	req := kmsg.NewPtrUnregisterBrokerRequest()
	req.BrokerID = t.id
	resp, err := req.RequestWith(ctx, client)
	if err == nil {
		err = responseError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err == nil {
		printf(t.stdout, "Broker %d is no longer registered.\n", t.id)
	}
	return err
}

// describeCluster describes the brokers or, with --bootstrap-controller, the controllers.
func (t *tool) describeCluster(
	ctx context.Context, client *kgo.Client, includeFenced bool,
) (*kmsg.DescribeClusterResponse, error) {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = includeFenced
	if t.controllers != "" {
		req.EndpointType = controllerEndpoints
	}
	resp, err := requestAnySeed(ctx, client, req)
	if err != nil {
		return nil, err
	}
	cluster := resp.(*kmsg.DescribeClusterResponse)
	return cluster, responseError(cluster.ErrorCode, cluster.ErrorMessage)
}
