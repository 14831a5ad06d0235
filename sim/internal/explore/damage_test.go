package explore

import (
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/fault"
	"github.com/lockstep/lockstep/sim/run"
	"github.com/lockstep/lockstep/sim/schedule"
)

const firstSegment = "plain-0/00000000000000000000.log"

// damaged returns the built-in scene with one damage of the leader.
func damaged(t *testing.T, state, file, damage string, size int64) *schedule.Schedule {
	t.Helper()
	scene := newSearch(t, DamageScene).Scene
	return trial{damage: &schedule.Fault{
		Label: label(0), Kind: schedule.DamagedFile, At: scene.Window.At, For: scene.Window.Outage,
		Target: "n1", State: state, File: file, Damage: damage, Size: size,
	}}.schedule(scene)
}

func TestControlsPassAndTheListHasEveryFile(t *testing.T) {
	s := newSearch(t, DamageScene)
	trials, failure := s.listDamages()
	if failure != nil {
		t.Fatalf("a control has not passed:\n%s", Text(failure))
	}
	removed, kinds := map[[2]string][]string{}, map[string]bool{}
	for _, x := range trials {
		f := x.damage
		kinds[f.Damage], kinds[path.Base(fault.KindOfFile(f.File))] = true, true
		if f.Damage == schedule.Returned {
			kinds["returned "+path.Base(fault.KindOfFile(f.File))] = true
		}
		if key := [2]string{f.Target, f.State}; f.Damage == schedule.RemovedFile {
			removed[key] = append(removed[key], f.File)
		}
	}
	if len(removed) != 3*len(schedule.NodeStates) {
		t.Errorf("the list has %d pairs of a node and a state", len(removed))
	}
	for _, want := range append([]string{
		"N.log", "N.index", "N.timeindex", "N.txnindex", "N.snapshot", "N-N.checkpoint",
		cluster.CleanShutdownMark, "returned " + cluster.CleanShutdownMark, "returned N.log",
		"returned N.log.swap", "returned N.log.cleaned", "returned N.snapshot",
		"returned N-N.checkpoint", "returned scratch-N", "returned lockstep+journal-N",
	}, Damages...) {
		if !kinds[want] {
			t.Errorf("the list has no %s", want)
		}
	}

	// The disk of a node that is down stays as it is until its next start.
	var c *cluster.Cluster
	var onDisk []string
	control := damaged(t, schedule.NodeKilled, "", schedule.NoDamage, 0)
	control.Faults[len(control.Faults)-1].Target = schedule.RoleController
	run.Run(control, run.RunOptions{
		Began: func(began *cluster.Cluster, _ *fault.Chaos) { c = began },
		Event: func(node int32, e *event.Event) {
			if c != nil && e.Kind == event.NodeStarting {
				onDisk = c.ByID(node).Disk.Names()
			}
		},
	})
	listed := removed[[2]string{schedule.RoleController, schedule.NodeKilled}]
	slices.Sort(listed)
	if slices.Sort(onDisk); len(onDisk) == 0 || !slices.Equal(listed, onDisk) {
		t.Errorf("the list has %q, and the disk %q", listed, onDisk)
	}
}

func TestHarmlessDamagesPass(t *testing.T) {
	for _, c := range []struct {
		state, file, damage string
		size                int64
	}{
		{schedule.NodeRunning, "replication-offset-checkpoint", schedule.OlderVersion, 0},
		{schedule.NodeKilled, "plain-0/00000000000000000000.index", schedule.RemovedFile, 0},
		{schedule.NodeRunning, "metadata-committed-offset", schedule.RemovedFile, 0},
		{schedule.NodeStopped, firstSegment, schedule.Unreadable, 0},
		{schedule.NodeKilled, "compacted-0/00000000000000000000.log", schedule.Unreadable, 0},
		{schedule.NodeKilled, "plain-0/partition.metadata", schedule.ForeignFile, 0},
		{schedule.NodeStopped, "meta.properties", schedule.Zeros, 0},
		{schedule.NodeKilled, "meta.properties", schedule.RemovedFile, 0},
		{schedule.NodeRunning, "meta.properties", schedule.Unreadable, 0},
		{schedule.NodeStopped, "meta.properties", schedule.ForeignFile, 0}, // it stops, and says so
		{schedule.NodeKilled, "__cluster_metadata-0/quorum-state", schedule.CutShort, 50},
	} {
		r := run.Run(damaged(t, c.state, c.file, c.damage, c.size), run.RunOptions{})
		if r.Verdict() != run.Passed || r.Stats.Effective[schedule.DamagedFile] != 1 {
			t.Errorf("%+v: %s: %s", c, r.Verdict(), r.Reason())
		}
	}
}

// No core can serve a record that all replicas have lost, so the checkers must report it.
func TestDamageOfOneNodeExcusesNoLoss(t *testing.T) {
	s := damaged(t, schedule.NodeStopped, firstSegment, schedule.RemovedFile, 0)
	r := run.Run(s, run.RunOptions{Began: func(c *cluster.Cluster, _ *fault.Chaos) {
		c.World.After(s.Faults[len(s.Faults)-1].At, func() {
			c.ByID(2).Disk.Overwrite(firstSegment, nil)
			c.ByID(3).Disk.Overwrite(firstSegment, nil)
		})
	}})
	if r.Verdict() != run.Violated {
		t.Errorf("%s: %s", r.Verdict(), r.Reason())
	}
}

func TestSampleOfDamagesResumes(t *testing.T) {
	s, state := newSearch(t, DamageScene), &State{}
	for _, sample := range []int{2, 3} {
		ran := 0
		s.Damage, s.Sample, s.Progress = true, sample, func(*Level) { ran++ }
		if failure, err := s.Run(state); failure != nil || err != nil {
			t.Fatal(failure, err)
		}
		if l := state.Levels[0]; l.Passed+l.Failed != sample || ran != 4-sample {
			t.Errorf("a sample of %d took %d runs: %+v", sample, ran, *l)
		}
	}
}

func TestTheSceneWithMovesBringsMovedLogsBack(t *testing.T) {
	scene, err := os.ReadFile("testdata/moves.txt")
	if err != nil {
		t.Fatal(err)
	}
	trials, failure := newSearch(t, string(scene)).listDamages()
	if failure != nil {
		t.Fatalf("a control has not passed:\n%s", Text(failure))
	}
	for _, dir := range []string{"-future/", "-delete/", "plain-0/", "compacted-0/"} {
		if !slices.ContainsFunc(trials, func(x trial) bool {
			return x.damage.Damage == schedule.Returned && strings.HasSuffix(x.damage.File, dir)
		}) {
			t.Errorf("no directory that ends with %s returns", dir)
		}
	}
}
