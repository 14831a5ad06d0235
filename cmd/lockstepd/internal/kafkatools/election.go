package kafkatools

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// electionTypes are by their number in ElectLeaders.
var electionTypes = []string{"PREFERRED", "UNCLEAN"}

type electionTool struct {
	*tool
	electionType, topic, file string
	partition                 int32

	partitions []event.Partition // nil: all
}

// runLeaderElection is "kafka-leader-election.sh".
func runLeaderElection(args []string, stdout, stderr io.Writer) int {
	const usage = "--election-type TYPE (--topic NAME --partition N | --all-topic-partitions | " +
		"--path-to-json-file FILE)"
	t := &electionTool{tool: newTool("kafka-leader-election.sh", usage, stdout, stderr)}
	t.flags.StringVar(&t.commandConfig, "admin.config", "", "same as --command-config `file`")
	t.flags.StringVar(&t.electionType, "election-type", "", "`type`: preferred, or unclean, which "+
		"gives a partition without a leader one that may lack acknowledged records")
	t.flags.StringVar(&t.topic, "topic", "", "the `name` of the partition's topic")
	t.flags.Int32Var(&t.partition, "partition", 0, "with --topic: the partition's `number`")
	t.flags.Bool("all-topic-partitions", false, "elect in all partitions that need it")
	t.flags.StringVar(&t.file, "path-to-json-file", "", "a `file` with the partitions: "+
		`{"partitions": [{"topic": "orders", "partition": 1}]}`)
	return t.main(args, t.check, t.run)
}

func (t *electionTool) check() error {
	if t.flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", t.flags.Arg(0))
	}
	if !slices.Contains(electionTypes, strings.ToUpper(t.electionType)) {
		return fmt.Errorf("--election-type must be preferred or unclean, not %q", t.electionType)
	}
	t.electionType = strings.ToUpper(t.electionType)
	switch given, err := t.exactlyOne("topic", "all-topic-partitions", "path-to-json-file"); {
	case err != nil:
		return err
	case t.has("topic") != t.has("partition"):
		return errors.New("--topic and --partition require each other")
	case given == "topic":
		t.partitions = []event.Partition{{Topic: t.topic, Index: t.partition}}
	case given == "path-to-json-file":
		return t.readPartitions()
	}
	return nil
}

// readPartitions rejects an empty list, and an entry without a number: neither may stand for other
// partitions in an unclean election.
func (t *electionTool) readPartitions() error {
	text, err := os.ReadFile(t.file)
	if err != nil {
		return err
	}
	var list struct {
		Partitions []struct {
			Topic     string
			Partition *int32
		}
	}
	if err := json.Unmarshal(text, &list); err != nil {
		return fmt.Errorf("%s: %w", t.file, err)
	}
	for i, p := range list.Partitions {
		if p.Topic == "" || p.Partition == nil {
			return fmt.Errorf("%s: entry %d lacks a topic or a partition", t.file, i+1)
		}
		t.partitions = append(t.partitions, event.Partition{Topic: p.Topic, Index: *p.Partition})
	}
	if t.partitions == nil {
		return fmt.Errorf("%s lists no partitions", t.file)
	}
	slices.SortFunc(t.partitions, event.Partition.Compare)
	t.partitions = slices.Compact(t.partitions)
	return nil
}

func (t *electionTool) run(ctx context.Context, client *kgo.Client) error {
	req := kmsg.NewPtrElectLeadersRequest()
	req.ElectionType = int8(slices.Index(electionTypes, t.electionType))
	req.TimeoutMillis = int32(t.timeout.Milliseconds() / 2) // so that the controller's reason arrives
	for _, p := range t.partitions {
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
			req.Topics = append(req.Topics, kmsg.ElectLeadersRequestTopic{Topic: p.Topic})
		}
		last := &req.Topics[len(req.Topics)-1]
		last.Partitions = append(last.Partitions, p.Index)
	}
	resp, err := req.RequestWith(ctx, client)
	if err == nil {
		err = kerr.ErrorForCode(resp.ErrorCode)
	}
	if err != nil {
		return err
	}
	return t.printResults(resp)
}

func (t *electionTool) printResults(resp *kmsg.ElectLeadersResponse) error {
	var elected, unchanged []string
	failed := 0
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			name := event.Partition{Topic: topic.Topic, Index: p.Partition}.String()
			switch err := responseError(p.ErrorCode, p.ErrorMessage); {
			case err == nil:
				elected = append(elected, name)
			case errors.Is(err, kerr.ElectionNotNeeded):
				unchanged = append(unchanged, name)
			default:
				failed++
				printf(t.stderr, "Error completing leader election (%s) for partition: %s: %v\n",
					t.electionType, name, err)
			}
		}
	}
	if elected != nil {
		printf(t.stdout, "Successfully completed leader election (%s) for partitions %s\n",
			t.electionType, strings.Join(elected, ", "))
	}
	if unchanged != nil {
		printf(t.stdout, "Valid replica already elected for partitions %s\n",
			strings.Join(unchanged, ", "))
	}
	if failed > 0 {
		return fmt.Errorf("%d replica(s) could not be elected", failed)
	}
	return nil
}
