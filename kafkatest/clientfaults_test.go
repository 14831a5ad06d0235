package kafkatest_test

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/lockstep/lockstep/sim"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

// rawClient is one connection to the first broker, without retries.
type rawClient struct {
	t  *testing.T
	id string
	net.Conn
}

func dialRaw(t *testing.T, c *kafkatest.Cluster, id string) *rawClient {
	conn, err := c.Dial(t.Context(), "tcp", c.Brokers()[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return &rawClient{t, id, conn}
}

func (r *rawClient) send(req kmsg.Request) {
	formatter := kmsg.NewRequestFormatter(kmsg.FormatterClientID(r.id))
	if _, err := r.Write(formatter.AppendRequest(nil, req, int32(req.Key()))); err != nil {
		r.t.Error(err)
	}
}

// receive waits up to a second for the response to a request of a version without tagged fields.
func (r *rawClient) receive(req kmsg.Request) (kmsg.Response, error) {
	_ = r.SetReadDeadline(time.Now().Add(time.Second))
	var head struct{ Size, CorrelationID int32 }
	if err := binary.Read(r, binary.BigEndian, &head); err != nil {
		return nil, err
	}
	if head.CorrelationID != int32(req.Key()) {
		r.t.Errorf("the response to API %d came first, not that to %d",
			head.CorrelationID, req.Key())
	}
	body, resp := make([]byte, head.Size-4), req.ResponseKind()
	_, err := io.ReadFull(r, body)
	return resp, errors.Join(err, resp.ReadFrom(body))
}

// commitOf commits an offset for each topic's first partition.
func commitOf(offset int64, topics ...string) kmsg.Request {
	req := &kmsg.OffsetCommitRequest{Version: 7, Group: "g", Generation: -1}
	for _, topic := range topics {
		req.Topics = append(req.Topics, kmsg.OffsetCommitRequestTopic{
			Topic: topic, Partitions: []kmsg.OffsetCommitRequestTopicPartition{{Offset: offset}},
		})
	}
	return req
}

// commit returns the error code of each topic.
func (r *rawClient) commit(offset int64, topics ...string) (map[string]int16, error) {
	req := commitOf(offset, topics...)
	r.send(req)
	resp, err := r.receive(req)
	if err != nil {
		return nil, err
	}
	codes := map[string]int16{}
	for _, topic := range resp.(*kmsg.OffsetCommitResponse).Topics {
		codes[topic.Topic] = topic.Partitions[0].ErrorCode
	}
	return codes, nil
}

func (r *rawClient) wantCode(offset int64, want int16) {
	r.t.Helper()
	if codes, err := r.commit(offset, "a"); err != nil || codes["a"] != want {
		r.t.Errorf("commit of %d: codes %v, error %v; want code %d", offset, codes, err, want)
	}
}

func wantCommitted(t *testing.T, c *kafkatest.Cluster, topic string, want int64) {
	t.Helper()
	time.Sleep(time.Second)
	for _, o := range c.State().Groups[0].Committed {
		if o.Topic == topic && o.Offset != want {
			t.Errorf("offset %d of %s is committed, want %d", o.Offset, topic, want)
		}
	}
}

// withCoordinator runs a test in a bubble, with offset 0 of the topics a and b committed. Then it
// checks that the recording replays.
func withCoordinator(t *testing.T, test func(*testing.T, *kafkatest.Cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := kafkatest.Start(t, kafkatest.InMemory(), kafkatest.Brokers(1),
			kafkatest.Topic("a", 1), kafkatest.Topic("b", 1))
		setup, find := dialRaw(t, c, "setup"), &kmsg.FindCoordinatorRequest{CoordinatorKey: "g"}
		setup.send(find)
		_, _ = setup.receive(find)
		time.Sleep(time.Second)
		if codes, err := setup.commit(0, "a", "b"); err != nil || codes["a"] != 0 {
			t.Fatal(codes, err)
		}
		test(t, c)
		wantReplay(t, c)
	})
}

func wantReplay(t *testing.T, c *kafkatest.Cluster) {
	t.Helper()
	text := c.Recording()
	recording, err := sim.ParseSchedule(text)
	if err != nil {
		t.Fatal(err)
	}
	if recording.String() != text {
		t.Errorf("the recording changes when it is read:\n%s", text)
	}
	if got := sim.Run(recording, sim.RunOptions{}).Expected(); got != recording.Expected {
		t.Errorf("the replay ends with %+v, the run with %+v", got, recording.Expected)
	}
}

var commits = kafkatest.Requests{API: "OffsetCommit"}

func TestAFaultEndsAlthoughTheClientRetriesAtOnce(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		c.Strike(kafkatest.Fault{Kind: "fail-request", API: "OffsetCommit", Count: -1,
			Error: "NOT_COORDINATOR", For: kafkatest.Duration(100 * time.Millisecond)})
		app := dialRaw(t, c, "app")
		app.wantCode(1, 16)
		for range 1000 {
			if codes, err := app.commit(1, "a"); err != nil || codes["a"] == 0 {
				break
			}
		}
		app.wantCode(2, 0)
	})
}

func TestABrokerReturnsAlthoughTheClientDialsAgainAtOnce(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		c.Strike(kafkatest.Fault{Kind: "kill", Target: "n1", For: kafkatest.Duration(time.Second)})
		for rejections := range 100_000 {
			if conn, err := c.Dial(t.Context(), "tcp", c.Brokers()[0]); err == nil {
				if conn.Close(); rejections == 0 {
					t.Error("the killed broker has accepted a connection")
				}
				return
			}
		}
		t.Error("the broker has not returned")
	})
}

func TestFailedRequestsAreCountedAndNotApplied(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		all := c.CountRequests(commits)
		failed := c.FailRequests(kafkatest.Requests{API: "offsetcommit", Client: "my app*",
			Count: 2},
			"NOT_COORDINATOR")
		app := dialRaw(t, c, "my app 1")
		dialRaw(t, c, "other").wantCode(1, 0)
		app.wantCode(2, 16)
		app.wantCode(3, 16)
		c.WaitForHits(failed, 2)
		wantCommitted(t, c, "a", 1)
		app.wantCode(4, 0)
		if c.Hits(failed) != 2 || c.Hits(all) != 4 || len(c.State().Faults) != 1 {
			t.Errorf("%d of %d failed; active: %+v", c.Hits(failed), c.Hits(all), c.State().Faults)
		}
		c.Strike(kafkatest.Fault{Kind: "fail-request", API: "OffsetCommit",
			Error: "15", Applied: true})
		app.wantCode(5, 15)
		wantCommitted(t, c, "a", 5)
	})
}

func TestInjectedErrorWaitsForEarlierResponses(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		c.FailRequests(commits, "NOT_COORDINATOR")
		app := dialRaw(t, c, "app")
		poll := &kmsg.FetchRequest{Version: 4, ReplicaID: -1, MaxWaitMillis: 500, MinBytes: 1,
			Topics: []kmsg.FetchRequestTopic{{Topic: "a",
				Partitions: []kmsg.FetchRequestTopicPartition{{}}}}}
		app.send(poll)
		app.send(commitOf(1, "a"))
		for _, req := range []kmsg.Request{poll, commitOf(1, "a")} {
			if _, err := app.receive(req); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestFailureOfOneTopicSparesTheOthers(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		c.FailRequests(kafkatest.Requests{API: "OffsetCommit", Topic: "b"},
			"UNKNOWN_TOPIC_OR_PARTITION")
		app := dialRaw(t, c, "app")
		app.wantCode(1, 0)
		codes, err := app.commit(2, "b", "a")
		if err != nil || len(codes) != 2 || codes["a"] != 0 || codes["b"] != 3 {
			t.Error(codes, err)
		}
		wantCommitted(t, c, "a", 2)
		wantCommitted(t, c, "b", 0)
	})
}

func TestLostResponseIsOfAnAppliedRequest(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		c.LoseResponses(commits)
		if _, err := dialRaw(t, c, "app").commit(1, "a"); !errors.Is(err, io.EOF) {
			t.Errorf("the connection did not close: %v", err)
		}
		wantCommitted(t, c, "a", 1)
	})
}

func TestDelayedRequestArrivesAfterItsRetry(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		for _, end := range []func(){func() { time.Sleep(time.Minute) }, func() { c.Heal("") }} {
			c.DelayRequests(commits, time.Minute)
			first := dialRaw(t, c, "app")
			first.send(commitOf(1, "a"))
			first.Close()
			time.Sleep(time.Second)
			dialRaw(t, c, "app").wantCode(2, 0)
			wantCommitted(t, c, "a", 2)
			end()
			wantCommitted(t, c, "a", 1)
		}
	})
}

func TestStalledClientContinuesAndOthersDoNotNotice(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		old := dialRaw(t, c, "app")
		old.wantCode(1, 0)
		c.Strike(kafkatest.Fault{Kind: "stall-client", Client: "app",
			For: kafkatest.Duration(time.Minute)})
		stalled := []*rawClient{old, dialRaw(t, c, "app")}
		for _, app := range stalled {
			if _, err := app.commit(3, "a"); err == nil || errors.Is(err, io.EOF) {
				t.Errorf("a stalled request did not time out: %v", err)
			}
		}
		dialRaw(t, c, "app-2").wantCode(2, 0)
		wantCommitted(t, c, "a", 2)
		time.Sleep(time.Minute)
		for _, app := range stalled {
			if _, err := app.receive(commitOf(3, "a")); err != nil {
				t.Error(err)
			}
		}
		wantCommitted(t, c, "a", 3)
	})
}

func TestOnlyAZombiesRequestsOutliveTheirConnection(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		for want, begin := range []func(string) string{c.StallClient, c.ZombieClient} {
			label, app := begin("app"), dialRaw(t, c, "app")
			app.send(commitOf(1, "a"))
			c.WaitForHits(label, 1)
			app.Close()
			wantCommitted(t, c, "a", 0)
			c.Heal("app")
			wantCommitted(t, c, "a", int64(want))
		}
	})
}

func TestCutClientLosesOldAndNewConnections(t *testing.T) {
	withCoordinator(t, func(t *testing.T, c *kafkatest.Cluster) {
		old := dialRaw(t, c, "app")
		old.wantCode(1, 0)
		label := c.CutClient("app")
		_, oldErr := old.receive(commitOf(0))
		_, newErr := dialRaw(t, c, "app").commit(2, "a")
		if !errors.Is(oldErr, io.EOF) || !errors.Is(newErr, io.EOF) {
			t.Errorf("the old connection: %v; the new one: %v", oldErr, newErr)
		}
		wantCommitted(t, c, "a", 1)
		c.Heal(label)
		dialRaw(t, c, "app").wantCode(3, 0)
	})
}

// The newest versions name topics by id, and the consumer has a fetch session.
func TestRealClientGetsInjectedErrors(t *testing.T) {
	t.Parallel()
	c := kafkatest.Start(t, kafkatest.Brokers(1), kafkatest.Topic("a", 1), kafkatest.Topic("b", 1))
	client := connect(t, c, kgo.ConsumeTopics("a", "b"), kgo.FetchMaxWait(50*time.Millisecond))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	retried := c.FailRequests(kafkatest.Requests{API: "Produce"},
		"NOT_ENOUGH_REPLICAS_AFTER_APPEND")
	produce(t, client, "a", "once")
	if n := client.PollFetches(ctx).NumRecords(); n != 1 || c.Hits(retried) != 1 {
		t.Errorf("%d records after %d errors", n, c.Hits(retried))
	}
	c.FailRequests(kafkatest.Requests{API: "Produce", Topic: "b"}, "INVALID_RECORD")
	err := client.ProduceSync(ctx, &kgo.Record{Topic: "b"}).FirstErr()
	if !errors.Is(err, kerr.InvalidRecord) {
		t.Errorf("the producer got %v", err)
	}
	c.FailRequests(kafkatest.Requests{API: "Fetch", Topic: "b"}, "TOPIC_AUTHORIZATION_FAILED")
	errs := client.PollFetches(ctx).Errors()
	if len(errs) != 1 ||
		errs[0].Topic != "b" || !errors.Is(errs[0].Err, kerr.TopicAuthorizationFailed) {
		t.Errorf("the consumer got %v", errs)
	}
	produce(t, client, "b", "later")
	if n := client.PollFetches(ctx).NumRecords(); n != 1 || c.Records().Acknowledged != 2 {
		t.Errorf("%d records were fetched; %+v", n, c.Records())
	}
	c.FailRequests(kafkatest.Requests{API: "Metadata", Client: "admin"},
		"LEADER_NOT_AVAILABLE")
	ask := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: new("a")}}}
	resp, err := ask.RequestWith(ctx, connect(t, c, kgo.ClientID("admin")).SeedBrokers()[0])
	if err != nil || len(resp.Brokers) != 1 || len(resp.Topics) != 1 ||
		resp.Topics[0].ErrorCode != 5 {
		t.Errorf("%+v, %v", resp, err)
	}
	wantReplay(t, c)
}

func TestFaultsFindAClientBehindTLSAndSASL(t *testing.T) {
	t.Parallel()
	c := kafkatest.Start(t, kafkatest.Topic("a", 1), kafkatest.TLS(),
		kafkatest.User("billing", "secret"), kafkatest.ACL("allow billing write topic:a"))
	client := connect(t, c, kgo.ClientID("app"), kgo.Dialer(c.DialTLS),
		kgo.SASL(plain.Auth{User: "billing", Pass: "secret"}.AsMechanism()))
	stall := c.Strike(kafkatest.Fault{Kind: "stall-client", Client: "app"}).Label
	lost := c.LoseResponses(kafkatest.Requests{API: "Produce", Client: "app"})
	written := make(chan error, 1)
	client.Produce(t.Context(), &kgo.Record{Topic: "a"}, func(_ *kgo.Record, err error) {
		written <- err
	})
	c.WaitForHits(stall, 1)
	c.Heal(stall)
	if err := <-written; err != nil || c.Hits(lost) != 1 {
		t.Errorf("%d responses were lost; the producer got %v", c.Hits(lost), err)
	}
	wantReplay(t, c)
}
