package kafkatest

import (
	"encoding/binary"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// lostConnection stands for the error code of a request without a response.
const lostConnection = -2

// send has a connection of its own for each request. It returns nil if that closes.
func send(t T, c *Cluster, req kmsg.Request) kmsg.Response {
	conn, err := c.Dial(t.Context(), "tcp", c.Brokers()[0])
	if err != nil {
		return nil
	}
	defer conn.Close()
	_, _ = conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("app")).AppendRequest(nil, req, 1))
	var size int32
	if binary.Read(conn, binary.BigEndian, &size) != nil {
		return nil
	}
	frame, resp := make([]byte, size), req.ResponseKind()
	if _, err := io.ReadFull(conn, frame); err != nil || resp.ReadFrom(frame[4:]) != nil {
		return nil
	}
	return resp
}

// fetcher fetches six times, and requests metadata after each failure. It fails the test if the
// last codes that it has got, of either API, are the fatal ones.
func fetcher(fatal ...int16) func(T, *Cluster) {
	return func(t T, c *Cluster) {
		fetch := kmsg.NewPtrFetchRequest()
		fetch.Version, fetch.ReplicaID = 9, -1
		fetch.Topics = []kmsg.FetchRequestTopic{{Topic: "t", Partitions: []kmsg.FetchRequestTopicPartition{{}}}}
		metadata := &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{{Topic: new("t")}}}
		var codes []int16
		note := func(code int16) {
			codes = append(codes, code)
			if fatal != nil && slices.Equal(codes[max(len(codes)-len(fatal), 0):], fatal) {
				t.Fatal("the client gives up")
			}
		}
		for range 6 {
			time.Sleep(100 * time.Millisecond)
			code := int16(lostConnection)
			if resp, ok := send(t, c, fetch).(*kmsg.FetchResponse); ok {
				code = resp.Topics[0].Partitions[0].ErrorCode
			}
			if note(code); code == 0 {
				continue
			}
			if resp, ok := send(t, c, metadata).(*kmsg.MetadataResponse); ok {
				note(resp.Topics[0].ErrorCode)
			}
		}
	}
}

func mustSweep(t *testing.T, want appfuzz.Verdict, test func(T, *Cluster), opts ...Option) *appfuzz.Result {
	t.Helper()
	return mustFuzz(t, want, test, append([]Option{Brokers(1), Topic("t", 1), Seeds(1)}, opts...)...)
}

func TestSweepFindsTheOneErrorThatAClientMishandles(t *testing.T) {
	dir := RegressionDir(t.TempDir())
	r := mustSweep(t, appfuzz.Failed, fetcher(kerr.UnknownLeaderEpoch.Code), dir)
	f := r.Failure
	if f.Point != "steady: Fetch UNKNOWN_LEADER_EPOCH" || len(f.Faults) != 1 || f.Reproduced.Failed != 10 {
		t.Errorf("%s", r)
	}
	again := mustSweep(t, appfuzz.Failed, fetcher(kerr.UnknownLeaderEpoch.Code), dir, Seeds(0))
	if again.Failure.File != f.File || again.Sweep != nil {
		t.Errorf("%s", again)
	}
}

func TestSweepPairsAFaultWithTheRequestsThatItCauses(t *testing.T) {
	for want, fatal := range map[string][]int16{
		"Fetch lose-response, then Metadata UNKNOWN_TOPIC_OR_PARTITION": {lostConnection, 3},
		"Fetch lose-response, then Fetch KAFKA_STORAGE_ERROR":           {lostConnection, 0, 56},
	} {
		r := mustSweep(t, appfuzz.Failed, fetcher(fatal...), Without("lose-request"))
		if r.Failure.Point != want || len(r.Failure.Faults) != 2 {
			t.Errorf("want the pair %s:\n%s", want, r)
		}
	}
}

func TestSweepReachesEveryPointOfACorrectClient(t *testing.T) {
	r := mustSweep(t, appfuzz.Passed, fetcher())
	if c := r.Sweep; c.Points.All < 10 || c.Points.Reached != c.Points.All || c.Pairs.Reached < 10 ||
		!strings.HasPrefix(r.String(), "sweep: ") {
		t.Errorf("%s%+v", r, c)
	}
	if r = mustSweep(t, appfuzz.Passed, fetcher(), SweepFor(0)); r.Sweep != nil {
		t.Errorf("%s", r)
	}
}

func TestSweepGoesOnAfterAKnownFailure(t *testing.T) {
	known := regressionFile(t, `known "gives up"`)
	r := mustSweep(t, appfuzz.Passed, fetcher(kerr.UnknownLeaderEpoch.Code), known)
	if r.Sweep.Points.NotTried != nil || r.Sweep.Pairs.NotTried != nil ||
		!strings.Contains(r.String(), "\npassed with ") {
		t.Errorf("%s", r)
	}
}

func TestFileWhoseFaultHitsNoRequestHasNotPassed(t *testing.T) {
	const needsSession = "at Fetch 2 fault kind=fail-request for=5s client=sender error=FETCH_SESSION_ID_NOT_FOUND"
	r := mustSweep(t, appfuzz.Passed, fetcher(), regressionFile(t, needsSession), Seeds(0))
	if r.Replayed != 0 || !strings.HasSuffix(r.String(), "passed with 1 warning: 0 regression files and 0 seeds with 0 faults\n") {
		t.Errorf("%s", r)
	}
}
