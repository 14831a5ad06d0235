package kafkatools

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// runAPIVersions is "kafka-broker-api-versions.sh": whether each broker answers, and what it serves.
// As in Kafka, only the bootstrap server decides the exit code. A container's health check relies
// on that, because it cannot reach the addresses that the brokers advertise for the host.
func runAPIVersions(args []string, stdout, stderr io.Writer) int {
	t := newTool("kafka-broker-api-versions.sh", "[flags]", stdout, stderr)
	t.failFast = true // as Kafka's, which health checks call for that reason
	check := func() error { return nil }
	return t.main(args, check, func(ctx context.Context, client *kgo.Client) error {
		req := kmsg.NewPtrMetadataRequest()
		req.Topics = []kmsg.MetadataRequestTopic{} // none; nil would be all
		resp, err := requestAnySeed(ctx, client, req)
		if err != nil {
			return err
		}
		brokers := resp.(*kmsg.MetadataResponse).Brokers
		slices.SortFunc(brokers, func(a, b kmsg.MetadataResponseBroker) int {
			return cmp.Compare(a.NodeID, b.NodeID)
		})
		for _, b := range brokers {
			printf(stdout, "%s:%d (id: %d rack: %s isFenced: false) -> ",
				b.Host, b.Port, b.NodeID, orElse(b.Rack, "null"))
			if err := printAPIVersions(ctx, client.Broker(int(b.NodeID)), stdout); err != nil {
				printf(stdout, "ERROR: %v\n", err)
			}
		}
		return nil
	})
}

func printAPIVersions(ctx context.Context, broker *kgo.Broker, stdout io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, optionalTimeout)
	defer cancel()
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "lockstepd", "unknown"
	resp, err := req.RequestWith(ctx, broker)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return err
	}
	slices.SortFunc(resp.ApiKeys, func(a, b kmsg.ApiVersionsResponseApiKey) int {
		return cmp.Compare(a.ApiKey, b.ApiKey)
	})
	fmt.Fprintln(stdout, "(")
	for _, k := range resp.ApiKeys {
		fmt.Fprintf(stdout, "\t%s(%d): %d to %d\n",
			kmsg.NameForKey(k.ApiKey), k.ApiKey, k.MinVersion, k.MaxVersion)
	}
	fmt.Fprintln(stdout, ")")
	return nil
}
