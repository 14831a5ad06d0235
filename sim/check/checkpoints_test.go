package check

import (
	"fmt"
	"testing"
)

func TestALogMustNotGrowBelowItsOldCheckpoints(t *testing.T) {
	for _, name := range []string{"recovery-point", "replication"} {
		grow := func(checkpoint int) *fake {
			f := cluster(t, safe)
			f.crash(2, true, 1)
			f.restart(2, 1, firstEpoch)
			f.disks[2][name+"-offset-checkpoint"] = fmt.Appendf(nil, "0\n1\norders 2 %d\n", checkpoint)
			f.append(write(0, 1, "m1"), 2)
			return f
		}
		grow(1).silent()
		grow(3).fires("I13", "P8", "up to offset 2", name+"-offset-checkpoint still has 3")
	}
}
