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
	var servers, config string
	flags := newToolFlags("kafka-broker-api-versions.sh", &servers, &config, stdout)
	return runTool(flags, args, &servers, &config, stderr, func(ctx context.Context, client *kgo.Client) error {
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
			rack := "null"
			if b.Rack != nil {
				rack = *b.Rack
			}
			fmt.Fprintf(stdout, "%s:%d (id: %d rack: %s isFenced: false) -> (\n", b.Host, b.Port, b.NodeID, rack)
			v.EachKeySorted(func(key, least, most int16) {
				fmt.Fprintf(stdout, "\t%s(%d): %d to %d\n", kmsg.NameForKey(key), key, least, most)
			})
			fmt.Fprintln(stdout, ")")
		}
		return nil
	})
}
