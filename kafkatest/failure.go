package kafkatest

import (
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/lockstep/lockstep/sim/schedule"
)

// end stops the cluster. If the test has failed, its run is kept in a file.
func (c *Cluster) end() {
	records, _ := c.server.Records() // of one that has ended there are none
	recording, err := c.server.Stop()
	if err != nil {
		c.t.Errorf("kafkatest: the cluster has ended: %v", err)
	}
	if recording == nil || !c.t.Failed() && !isPanicking() {
		return
	}
	recording.Expected.TestFailure = c.t.Name() // package testing keeps the messages to itself
	name, err := c.keep(recording)
	if err != nil {
		c.t.Logf("kafkatest: the recording is lost: %v", err)
		return
	}
	if records != nil {
		c.t.Logf("kafkatest: %d records were acknowledged, and %d of them are lost", records.Acknowledged, records.Lost)
	}
	c.t.Logf(`kafkatest: this run is in a file. See what happened with
    lockstep explain %[1]s
    lockstep replay %[1]s
    lockstep report %[1]s --out run.html`, name)
}

// isPanicking reports whether a panic has the calling cleanup run. The test counts as failed only after
// its cleanups then.
func isPanicking() bool {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for {
		f, more := frames.Next()
		if f.Function == "runtime.gopanic" || !more {
			return more
		}
	}
}

// keep writes the recording where the test's artifacts are kept, or where temporary files are.
func (c *Cluster) keep(s *schedule.Schedule) (name string, err error) {
	var f *os.File
	if kept := flag.Lookup("test.artifacts"); kept != nil && kept.Value.String() == "true" {
		f, err = os.Create(filepath.Join(c.t.ArtifactDir(), "kafka.txt"))
	} else {
		test := strings.NewReplacer("/", "-", string(filepath.Separator), "-").Replace(c.t.Name())
		f, err = os.CreateTemp("", "kafkatest-"+test+"-*.txt")
	}
	if err != nil {
		return "", err
	}
	_, err = f.WriteString(s.String())
	if e := f.Close(); err == nil {
		err = e
	}
	return f.Name(), err
}
