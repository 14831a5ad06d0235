package manual

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

// kafkasFiles matches the names that Apache Kafka has in a log directory too.
var kafkasFiles = regexp.MustCompile(`^(meta\.properties|bootstrap\.checkpoint|\.lock|` +
	`\.kafka_cleanshutdown|(recovery-point|log-start|replication|cleaner)-offset-checkpoint|` +
	`[^/+]+-\d+(\.\w+-(delete|future|stray))?/(|partition\.metadata|leader-epoch-checkpoint|` +
	`\d{20}\.(log|index|timeindex|txnindex|snapshot)(\.cleaned|\.swap|\.deleted)?)|` +
	`__cluster_metadata-0/(quorum-state|\d{20}-\d{10}\.checkpoint))$`)

// listedFiles matches the names in the first column of docs/files.md, and all below a directory.
func listedFiles(t *testing.T) *regexp.Regexp {
	page, err := os.ReadFile("../../../docs/files.md")
	if err != nil {
		t.Fatal(err)
	}
	wildcards := strings.NewReplacer("PARTITION", `[^/]+`, "N", `\d+`)
	var all []string
	for _, cell := range regexp.MustCompile("(?m)^\\| `[^|]*").FindAllString(string(page), -1) {
		for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(cell, -1) {
			name := wildcards.Replace(regexp.QuoteMeta(m[1]))
			if strings.HasSuffix(name, "/") {
				name += ".*"
			}
			all = append(all, name)
		}
	}
	return regexp.MustCompile("^(" + strings.Join(all, "|") + ")$")
}

// The test looks at the disks whenever a node starts, and at the end of each run.
func TestTableListsEveryFileThatKafkaLacks(t *testing.T) {
	listed, unfinished := listedFiles(t), regexp.MustCompile(`\.(tmp|part)(/|$)`)
	var own []string
	for seed := uint64(1); seed <= 40; seed++ {
		var c *cluster.Cluster
		look := func(n *cluster.Node) {
			for _, d := range n.Disks() {
				for _, name := range d.Names() {
					if name = unfinished.ReplaceAllString(name, "$2"); !kafkasFiles.MatchString(name) {
						own = append(own, name)
					}
				}
			}
		}
		run.Run(schedule.Draw(seed), run.RunOptions{
			Began: func(began *cluster.Cluster, _ *fault.Chaos) { c = began },
			Event: func(node int32, e *event.Event) {
				if c != nil && e.Kind == event.NodeStarting {
					look(c.ByID(node))
				}
			},
		})
		for _, n := range c.Machines {
			look(n)
		}
	}
	if !slices.Contains(own, "manifest-checkpoint") {
		t.Error("the runs have left no file of Lockstep's own")
	}
	slices.Sort(own)
	for _, name := range slices.Compact(own) {
		if !listed.MatchString(name) {
			t.Errorf("docs/files.md lacks %s", name)
		}
	}
}
