package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/testkit/s3server"
)

func TestThreeNodesKeepTenTimesTheirLocalRetentionInS3(t *testing.T) {
	store := newRealBucket(t)
	c := newTieredCluster(t, store)
	c.records.produce(4)
	c.killDuringUpload(store)

	// More records arrive during the outage than a node has memory.
	mustSucceed(t, store.server.Pause())
	c.survivesOutage(tieredBudgetMiB / tieredPartitions)
	store.server.Stop()
	c.survivesOutage(4)
	mustSucceed(t, store.server.Restart(startDeadline(t)))
	c.awaitRecovery()
	c.wantMemoryWithinTheBudget()

	c.killAll()
	c.survivesCorruptObject()
	c.wantMemoryWithinTheBudget()

	c.wipeAndElectAReplica()
	c.wantTenTimesTheLocalRetention()
	c.records.readFromStart().readToEnd()
	t.Run("Kafka's console consumer", c.readWithJava)
	c.wantMemoryWithinTheBudget()
	c.deleteTopic()
}

// killDuringUpload kills the leader of partition 0 twice: when half of a segment has reached the
// store, and when the store has the segment but not yet its manifest.
func (c *tieredCluster) killDuringUpload(store *realBucket) {
	for _, suffix := range []string{".log", ".rsm-manifest"} {
		store.holding.Store(&suffix)
		c.records.send(2)
		eventually(c.t, "an upload is under way", func() bool { return store.held.Load() > 0 })
		victim := c.leader()
		c.step(fmt.Sprintf("killing %s during the upload of a %s", victim.name, suffix))
		victim.kill()
		store.holding.Store(nil)
		c.records.flush()
		c.restart(victim)
		c.awaitLocalRetention()
	}
}

func (c *tieredCluster) wantMemoryWithinTheBudget() {
	if runtime.GOOS != "linux" {
		c.t.Log("memory: not checked, it needs /proc")
		return
	}
	for _, p := range c.nodes {
		peak := residentMiB(c.t, p)
		c.t.Logf("%s had at most %d MiB resident; the budget is %d", p.name, peak, tieredBudgetMiB)
		if peak > tieredBudgetMiB {
			c.t.Errorf("%s has exceeded its memory budget", p.name)
		}
	}
}

func (c *tieredCluster) readWithJava(t *testing.T) {
	const class = "org.apache.kafka.tools.consumer.ConsoleConsumer"
	consumer := installedKafka(t).Tool(t.Context(), class,
		"--bootstrap-server", strings.Join(addrs(c.nodes), ","), "--topic", topic,
		"--partition", "0", "--offset", "earliest", "--max-messages", fmt.Sprint(c.records.sent),
		"--timeout-ms", fmt.Sprint(patience.Milliseconds()))
	var stderr bytes.Buffer
	consumer.Stderr = &stderr
	out, err := consumer.Output()
	var want []byte
	for offset := range c.records.sent {
		want = append(append(want, tieredRecord(0, offset).Value...), '\n')
	}
	if err != nil || !bytes.Equal(out, want) {
		t.Errorf("its %d bytes are not the records' %d: %v\n%s", len(out), len(want), err, &stderr)
	}
}

// realBucket is a real S3 server behind a proxy that can hold uploads.
type realBucket struct {
	t        *testing.T
	server   *s3server.Server
	endpoint string
	holding  atomic.Pointer[string] // the suffix of the keys of partition 0 whose uploads are held
	held     atomic.Int32           // uploads that are held at the moment
}

func startDeadline(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	t.Cleanup(cancel)
	return ctx
}

func newRealBucket(t *testing.T) *realBucket {
	program := os.Getenv(s3server.Variable)
	if program == "" {
		t.Skip("needs a real S3 server: see make tiered-test")
	}
	server, err := s3server.Start(startDeadline(t), program, t.TempDir())
	mustSucceed(t, err)
	b := &realBucket{t: t, server: server}
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite: b.forward,
		// A node sees a closed connection while the server is down.
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) {
			panic(http.ErrAbortHandler)
		},
	})
	t.Cleanup(proxy.Close)
	t.Cleanup(server.Stop) // first, or the proxy would wait for a paused server
	b.endpoint = proxy.URL
	return b
}

// forward keeps the Host header, which is signed.
func (b *realBucket) forward(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(b.server.Endpoint, "http://")
	suffix, key := b.holding.Load(), r.In.URL.Path
	if r.In.Method == http.MethodPut && suffix != nil &&
		strings.HasSuffix(key, *suffix) && strings.Contains(key, "/0/") {
		half := io.LimitReader(r.In.Body, r.In.ContentLength/2)
		r.Out.Body = io.NopCloser(io.MultiReader(half, heldBody{b, r.In}))
	}
}

// heldBody is the second half of an upload. It ends when the node's connection does.
type heldBody struct {
	bucket  *realBucket
	request *http.Request
}

func (h heldBody) Read([]byte) (int, error) {
	h.bucket.held.Add(1)
	defer h.bucket.held.Add(-1)
	_, _ = io.Copy(io.Discard, h.request.Body) // only then does the proxy watch the connection
	<-h.request.Context().Done()
	return 0, io.ErrUnexpectedEOF
}

func (b *realBucket) settings() string {
	return strings.Join([]string{
		"remote.log.storage.manager.class.name=" + config.AivenStorageManager,
		"rsm.config.storage.backend.class=" + config.AivenS3Backend,
		"rsm.config.chunk.size=4194304",
		"rsm.config.storage.s3.endpoint.url=" + b.endpoint,
		"rsm.config.storage.s3.path.style.access.enabled=true",
		"rsm.config.storage.s3.region=" + s3server.Region,
		"rsm.config.storage.s3.bucket.name=" + s3server.Bucket,
		"rsm.config.storage.aws.access.key.id=" + s3server.AccessKeyID,
		"rsm.config.storage.aws.secret.access.key=" + s3server.SecretAccessKey,
	}, "\n")
}

func (b *realBucket) sizes() map[string]int64 {
	sizes := map[string]int64{}
	o := minio.ListObjectsOptions{Recursive: true}
	for info := range b.server.Client.ListObjectsIter(b.t.Context(), s3server.Bucket, o) {
		mustSucceed(b.t, info.Err)
		if !isMarker(info.Key) {
			sizes[info.Key] = info.Size
		}
	}
	return sizes
}

func (b *realBucket) read(key string) []byte {
	var whole minio.GetObjectOptions
	object, err := b.server.Client.GetObject(deadline(b.t), s3server.Bucket, key, whole)
	mustSucceed(b.t, err)
	defer object.Close()
	content, err := io.ReadAll(object)
	mustSucceed(b.t, err)
	return content
}

func (b *realBucket) write(key string, content []byte) {
	_, err := b.server.Client.PutObject(deadline(b.t), s3server.Bucket, key,
		bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{})
	mustSucceed(b.t, err)
}
