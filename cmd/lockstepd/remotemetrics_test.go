package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/lockstep/lockstep/core/config"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestLogAndMetricsReportACorruptRemoteSegment(t *testing.T) {
	t.Parallel()
	p := single(t, "--set", "remote.log.storage.system.enable=true",
		"--set", "http.listeners=127.0.0.1:0", "--set", "log.retention.check.interval.ms=50",
		"--set", "remote.log.manager.task.interval.ms=50",
		"--set", "rlmm.config.remote.log.metadata.topic.num.partitions=1")
	client, err := kgo.NewClient(kgo.SeedBrokers(p.addr()),
		kgo.ProducerBatchCompression(kgo.NoCompression()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	_, err = kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, map[string]*string{
		"remote.storage.enable": new("true"), "segment.bytes": new("1024"),
		"local.retention.bytes": new("1"),
	}, "t")
	for i := 0; i < 3 && err == nil; i++ {
		err = client.ProduceSync(t.Context(), &kgo.Record{Topic: "t", Value: make([]byte, 800)}).FirstErr()
	}
	if err != nil {
		t.Fatal(err)
	}
	const first = "00000000000000000000"
	eventually(t, "the first segment is only remote", func() bool {
		return isMissing(filepath.Join(p.data(), "t-0", first+".log"))
	})
	objects, _ := filepath.Glob(filepath.Join(p.data(), config.DefaultStoreDir, "*", "t-0-*", first+"-*.log"))
	if len(objects) != 1 {
		t.Fatalf("the default store has %v", objects)
	}
	content, err := os.ReadFile(objects[0])
	if err != nil {
		t.Fatal(err)
	}
	content[len(content)/2] ^= 1
	write(t, objects[0], string(content))

	client.AddConsumePartitions(map[string]map[int32]kgo.Offset{"t": {0: kgo.NewOffset().At(0)}})
	p.awaitLog("of t-0 (offsets 0 to 0) is corrupt or missing")
	for _, name := range []string{
		"lockstep_remote_corrupt_reads_total", "kafka_server_brokertopicmetrics_remotecopybytes_total",
	} {
		eventually(t, name, func() bool {
			_, metrics := get(t, httpOf(p)+"/metrics")
			got := value(metrics, name+`{topic="t"}`)
			return got != "0" && got != "none"
		})
	}
}
