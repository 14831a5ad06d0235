package kafkatools

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/clientconfig"
	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	defaultTimeout = 60 * time.Second // Kafka's default.api.timeout.ms
	reconnectAfter = 250 * time.Millisecond
	// optionalTimeout bounds a request without whose result the output is still useful.
	optionalTimeout = 5 * time.Second
	// resourcesPerRequest keeps requests about all topics or groups below the broker's limits.
	resourcesPerRequest = 500
	// offsetGroupsPerRequest is smaller because the response has all partitions of each group.
	offsetGroupsPerRequest = 20
)

// withClient connects, and runs the tool within its timeout.
func (t *tool) withClient(run func(context.Context, *kgo.Client) error) error {
	switch {
	case t.servers == "" && t.controllers == "":
		return errors.New("--bootstrap-server is required")
	case t.servers != "" && t.controllers != "":
		return errors.New("--bootstrap-server and --bootstrap-controller exclude each other")
	}
	if err := t.readCommandConfig(); err != nil {
		return err
	}
	t.timeout = cmp.Or(t.timeout, defaultTimeout)
	client, err := t.newClient(ParseServers(t.servers + t.controllers)...)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), t.timeout)
	defer cancel()
	if err = t.awaitServer(ctx, client); err == nil {
		err = run(ctx, client)
	}
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("timed out after %s: %w", t.timeout, err)
	}
	return err
}

func (t *tool) readCommandConfig() error {
	if t.commandConfig == "" {
		return nil
	}
	props, err := clientconfig.ReadFile(t.commandConfig)
	if err != nil {
		return err
	}
	if t.options, err = clientconfig.Options(props); err != nil {
		return fmt.Errorf("%s: %w", t.commandConfig, err)
	}
	configured := time.Duration(0)
	for _, p := range props {
		if p.Key == "default.api.timeout.ms" {
			ms, err := strconv.ParseUint(strings.TrimSpace(p.Value), 10, 31)
			if err != nil {
				return fmt.Errorf("%s: %s=%s is not a number of milliseconds", t.commandConfig, p.Key, p.Value)
			}
			configured = time.Duration(ms) * time.Millisecond
		}
	}
	t.timeout = cmp.Or(t.timeout, configured)
	return nil
}

func (t *tool) newClient(servers ...string) (*kgo.Client, error) {
	own := []kgo.Opt{kgo.SeedBrokers(servers...), kgo.RetryTimeout(t.timeout)}
	return kgo.NewClient(append(own, t.options...)...)
}

// ParseServers accepts the forms of Kafka's clients: "a:9092, PLAINTEXT://b:9092".
func ParseServers(list string) (servers []string) {
	for _, server := range config.SplitList(list) {
		if _, address, hasScheme := strings.Cut(server, "://"); hasScheme {
			server = address
		}
		servers = append(servers, server)
	}
	return servers
}

var errNoBroker = errors.New("the cluster has no active broker")

// awaitServer retries while no server is up, as Kafka's tools do: an init container starts at the
// same time as the broker, and relies on that.
func (t *tool) awaitServer(ctx context.Context, client *kgo.Client) error {
	var waitingFor error
	for {
		err := t.ping(ctx, client)
		failed, _ := errors.AsType[*net.OpError](err)
		switch isDown := errors.Is(err, errNoBroker) || failed != nil && failed.Op == "dial"; {
		case err != nil && ctx.Err() != nil:
			return cmp.Or(waitingFor, err)
		case !isDown || t.failFast:
			return err
		case waitingFor == nil:
			printf(t.stderr, "Waiting up to %s for the cluster: %v\n", t.timeout, err)
		}
		waitingFor = err
		time.Sleep(reconnectAfter)
	}
}

func (t *tool) ping(ctx context.Context, client *kgo.Client) error {
	if t.controllers != "" {
		_, err := t.describeCluster(ctx, client, false)
		return err
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // none; nil would be all
	resp, err := req.RequestWith(ctx, client)
	if err == nil && seam.HasNoActiveBroker(resp) {
		return errNoBroker
	}
	return err
}

// requestAnySeed sends a request without routing it. Routing needs Metadata requests, which a
// controller's listener does not serve.
func requestAnySeed(
	ctx context.Context, client *kgo.Client, req kmsg.Request,
) (resp kmsg.Response, err error) {
	for _, seed := range client.SeedBrokers() {
		if resp, err = seed.Request(ctx, req); err == nil {
			break
		}
	}
	return resp, err
}
