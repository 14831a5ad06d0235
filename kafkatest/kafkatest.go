// Package kafkatest has a test use a Kafka cluster of several brokers that starts in milliseconds,
// and lets the test decide what breaks and how time passes.
//
//	cluster := kafkatest.Start(t, kafkatest.Topic("orders", 3))
//	client, err := kgo.NewClient(kgo.SeedBrokers(cluster.Brokers()...))
//	…
//	cluster.Kill("leader:orders/0")
//	cluster.WaitForLeader("orders")
//
// Any client will do. The brokers are those of lockstep on simulated disks and a simulated network:
// elections, rebalances, transactions and retention are real, and each test has its own cluster,
// which leaves nothing behind. When a test fails, a file has all that its clients did, and
// lockstep replay FILE runs the same again without them.
//
// What cannot be done ends the test, as t.Fatal does: call these methods from its goroutine.
package kafkatest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/apptest/clustersecurity"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim/schedule"
)

// Cluster is a Kafka cluster for one test.
type Cluster struct {
	t        testing.TB
	server   *serve.Server
	network  *memory // nil: real sockets
	security *clustersecurity.Security
}

// Option changes the cluster that Start makes.
type Option func(*options)

type options struct {
	brokers  int
	seed     uint64
	speed    serve.Speed
	inMemory bool
	topics   []schedule.TopicOptions
	set      []string
	observer serve.Observer // set by Fuzz, which stops the cluster itself
	fuzz     fuzzOptions
	security clustersecurity.Options
}

// Brokers is how many brokers there are, 1 to 9. Default: 3.
func Brokers(n int) Option { return func(o *options) { o.brokers = n } }

// Seed is the luck of the simulated network and disks. Default: 1.
func Seed(seed uint64) Option { return func(o *options) { o.seed = seed } }

// Topic creates a topic before the test goes on. Others come into being when they are used.
func Topic(name string, partitions int) Option {
	return func(o *options) {
		o.topics = append(o.topics, schedule.TopicOptions{Name: name, Partitions: partitions})
	}
}

// Set gives every broker a property of server.properties, such as "log.retention.ms=60000".
func Set(key, value string) Option {
	return func(o *options) { o.set = append(o.set, key+"="+value) }
}

// Speed has time pass n times as fast as by the clock on the wall. At 0 it passes only as far as
// answers need it, and with Advance.
func Speed(n float64) Option { return func(o *options) { o.speed = serve.Speed(n) } }

// InMemory has no sockets: clients connect through Cluster.Dial. So a test can run in a bubble of
// testing/synctest, where the cluster's time is the bubble's. franz-go then needs
// go test -tags synctests.
func InMemory() Option { return func(o *options) { o.inMemory = true } }

// Start has a cluster form. It ends with the test.
func Start(t testing.TB, opts ...Option) *Cluster {
	t.Helper()
	o := options{brokers: 3, seed: 1, speed: serve.Wall}
	for _, option := range opts {
		option(&o)
	}
	if o.brokers < 1 || o.brokers > 9 {
		t.Fatalf("kafkatest: %d brokers: must be between 1 and 9", o.brokers)
	}
	if !(o.speed >= 0) {
		t.Fatalf("kafkatest: the speed %v must not be negative", float64(o.speed))
	}
	if o.observer == nil && os.Getenv("LOCKSTEP_SEED") != "" && os.Getenv("LOCKSTEP_CONTROL") != "" {
		t.Fatal("kafkatest: a cluster of Start gets no faults from lockstep test: use " +
			"kafkatest.Fuzz with go test, or connect to $KAFKA_BOOTSTRAP_SERVERS")
	}
	bubble := currentBubble()
	if bubble != "" && !o.inMemory {
		t.Fatal("kafkatest: sockets would stop the clock of testing/synctest: add " +
			"kafkatest.InMemory(), and connect through Cluster.Dial")
	}
	c := &Cluster{t: t}
	plan, err := o.schedule()
	if err == nil {
		c.security, err = clustersecurity.New(o.security)
	}
	var doors []serve.Door
	if err == nil {
		doors, err = c.doors(&o)
	}
	if err == nil {
		c.server, err = c.security.Start(serve.Options{
			Schedule: plan, Doors: doors, Speed: o.speed, Observer: o.observer,
			WaitTimeout: o.fuzz.waitTimeout, InBubble: o.inMemory && clientsBlockDurably,
		})
	}
	if err != nil {
		t.Fatalf("kafkatest: %v", err)
	}
	if o.observer == nil {
		if bubble != "" {
			c.watchBubble(bubble, o.speed != serve.Manual)
		}
		t.Cleanup(c.end)
	}
	return c
}

func (c *Cluster) doors(o *options) ([]serve.Door, error) {
	if !o.inMemory {
		return serve.Doors(o.brokers, 0)
	}
	c.network = newMemory(o.brokers)
	return c.network.all, nil
}

func (o *options) schedule() (*schedule.Schedule, error) {
	s := serve.Plain(o.brokers, o.seed)
	s.Scenario = "kafkatest"
	if err := serve.SetProperties(s, o.set...); err != nil {
		return nil, err
	}
	for _, t := range o.topics {
		if t.Partitions < 1 {
			return nil, fmt.Errorf("topic %s: %d partitions", t.Name, t.Partitions)
		}
		serve.AddTopic(s, t.Name, t.Partitions)
	}
	return s, nil
}

// Brokers are the addresses of the brokers, as clients want them to begin with.
func (c *Cluster) Brokers() []string { return c.server.Brokers() }

// Bootstrap is the same in one string, as bootstrap.servers has it.
func (c *Cluster) Bootstrap() string { return strings.Join(c.Brokers(), ",") }

// must ends the test if something could not be done.
func (c *Cluster) must(err error) {
	if err != nil {
		c.t.Helper()
		c.t.Fatalf("kafkatest: %v", err)
	}
}
