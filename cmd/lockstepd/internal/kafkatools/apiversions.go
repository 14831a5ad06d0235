package kafkatools

import (
	"context"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// runAPIVersions is "kafka-broker-api-versions.sh": whether each broker answers, and what it serves.
func runAPIVersions(args []string, stdout, stderr io.Writer) int {
	t := newTool("kafka-broker-api-versions.sh", "[flags]", stdout, stderr)
	t.failFast = true // as Kafka's, which health checks call for that reason
	check := func() error { return nil }
	return t.main(args, check, func(ctx context.Context, client *kgo.Client) error {
		admin := kadm.NewClient(client)
		brokers, err := admin.ListBrokers(ctx)
		if err != nil {
			return err
		}
		versions, err := admin.ApiVersions(ctx)
		if err != nil {
			return err
		}
		for _, b := range brokers {
			v := versions[b.NodeID]
			if v.Err != nil {
				return fmt.Errorf("broker %d: %w", b.NodeID, v.Err)
			}
			printf(stdout, "%s:%d (id: %d rack: %s isFenced: false) -> (\n",
				b.Host, b.Port, b.NodeID, orElse(b.Rack, "null"))
			v.EachKeySorted(func(key, least, most int16) {
				fmt.Fprintf(stdout, "\t%s(%d): %d to %d\n", kmsg.NameForKey(key), key, least, most)
			})
			fmt.Fprintln(stdout, ")")
		}
		return nil
	})
}
