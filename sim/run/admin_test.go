package run

import (
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

func TestEachAdminClientComparesResults(t *testing.T) {
	const pause = 50 * time.Millisecond
	for admin, checker := range map[schedule.AdminOptions]string{
		{DeleteRecords: pause}: "I35", {ACLs: pause}: "I36", {Credentials: pause}: "I36",
		{Features: pause}: "I37", {Configs: pause}: "I37",
	} {
		s := calm()
		s.Options.Cluster.Guests, s.Options.Cluster.Admin = 1, admin
		if r := Run(s, RunOptions{}); r.Verdict() != Passed || r.Stats.Compared[checker] < 20 {
			t.Errorf("%+v: %s after %d comparisons: %s",
				admin, r.Verdict(), r.Stats.Compared[checker], r.Reason())
		}
	}
}

func TestConsumersReadWhatACompactedTopicHasRecompressed(t *testing.T) {
	codecs := append(schedule.Codecs(), "")
	for i, compression := range append([]string{schedule.Uncompressed}, schedule.Codecs()...) {
		s := calm()
		p, topic := &s.Options.Producers[0], &s.Options.Topics[0]
		p.Codec, p.Records, p.Headers, p.Jitter = codecs[i], 4, 4, time.Second
		topic.Compression, topic.Compact, topic.SegmentBytes = compression, true, 4<<10
		topic.Timestamps = []string{schedule.CreateTime, schedule.LogAppendTime}[i%2]
		s.Options.Cluster.CleanerBackoff = 500 * time.Millisecond
		r, seen := notes(s)
		if r.Verdict() != Passed || r.Stats.Compared["I34"] < 100 || seen["segments-replaced"] == 0 {
			t.Errorf("%s: %s after %d comparisons and %d compactions: %s", compression, r.Verdict(),
				r.Stats.Compared["I34"], seen["segments-replaced"], r.Reason())
		}
	}
}
