package cli

import (
	"strings"
	"testing"
)

func TestVerdictReadsThePackagedYAMLFiles(t *testing.T) {
	const want = "3 brokers, which are the controllers, too; a topic with 3 replicas and min.insync.replicas=2"
	for _, file := range []string{"../../packaging/image/compose.yaml", "../../packaging/kubernetes/lockstep.yaml"} {
		o := verdictOptions{seeds: 1, workers: 1}
		if reading, err := o.read([]string{file}); err != nil || !strings.HasPrefix(reading.Summary, want) {
			t.Errorf("%s: %+v, %v", file, reading, err)
		}
	}
}
