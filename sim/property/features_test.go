package property

import (
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim"
)

// features has for each feature a part of a schedule's line: its first word, and a field.
var features = [][2]string{
	{"group", "members="}, {"group", "protocol=consumer"}, {"group", "protocol=both"},
	{"group", "static=true"}, {"group", "into="}, {"txn", "ids="},
	{"shares", "members="}, {"letters", "partitions="}, {"cluster", "threads=2"},
	{"group", "assignors=range"}, {"group", "assignors=uniform"}, {"group", "regex=true"},
	{"cluster", "threads.state=1"}, {"cluster", "group.admin=100ms"},
	{"cluster", "guests=1"}, {"cluster", "tokens=1"}, {"cluster", "login=3s"},
	{"cluster", "log.dirs=2"}, {"cluster", "probes=1"},
	{"cluster", "delete.records="}, {"cluster", "acls="}, {"cluster", "credentials="},
	{"cluster", "features="}, {"cluster", "configs="},
	{"producer", "codec=gzip"}, {"producer", "codec=snappy"}, {"producer", "codec=lz4"},
	{"producer", "codec=zstd"}, {"producer", "headers="}, {"producer", "jitter="},
	{"topic", "compression=gzip"}, {"topic", "compression=snappy"}, {"topic", "compression=lz4"},
	{"topic", "compression=zstd"}, {"topic", "compression=uncompressed"},
	{"topic", "timestamps=LogAppendTime"}, {"topic", "compact=true"}, {"topic", "retention=1s"},
}

func featuresOf(s *sim.Schedule) map[[2]string]bool {
	found := map[[2]string]bool{}
	for line := range strings.Lines(s.String()) {
		for _, f := range features {
			if strings.HasPrefix(line, f[0]+" ") && strings.Contains(line, " "+f[1]) {
				found[f] = true
			}
		}
	}
	return found
}

func TestSeedsAndPropertiesDrawEveryFeature(t *testing.T) {
	for name, draw := range map[string]func(seed int) *sim.Schedule{
		"default seeds": func(seed int) *sim.Schedule { return sim.Draw(uint64(seed)) },
		"Schedule":      func(seed int) *sim.Schedule { return Schedule(3 * time.Second).Example(seed) },
	} {
		count := map[[2]string]int{}
		for seed := 1; seed <= 1000; seed++ {
			s := draw(seed)
			if err := s.Check(); err != nil {
				t.Fatalf("%s, seed %d: %v", name, seed, err)
			}
			for f := range featuresOf(s) {
				count[f]++
			}
		}
		for _, f := range features {
			if count[f] < 3 {
				t.Errorf("%s: %d of 1000 have %v", name, count[f], f)
			}
		}
	}
}
