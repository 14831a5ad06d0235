package rebuild

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// advised are the settings that would have saved something.
func advised(r *Report) (settings []string) {
	for _, a := range r.Hindsight {
		settings = append(settings, a.Setting)
	}
	return settings
}

// lonely is a cluster in which node 1 has long been the only replica in sync. Its controller is a
// node of its own.
func lonely(t *testing.T) *stage {
	s := newStage(t, func(s *schedule.Schedule) {
		s.Options.Cluster.Combined, s.Options.Cluster.Voters = false, 1
	})
	s.write(5 * time.Second)
	s.strike(schedule.Kill, "n2")
	s.strike(schedule.Kill, "n3")
	s.write(40 * time.Second)
	return s
}

func TestRecordsOfOneReplicaNeedItsCopy(t *testing.T) {
	dirs := lonely(t).copy()
	all := rebuilt(t, of(dirs, 1, 2, 3, schedule.FirstVoter), Future{})
	if p := &all.Partitions[0]; !p.IsWhole() || p.After.Node != 1 || len(all.Hindsight) != 0 {
		t.Errorf("with all copies: %+v %+v", p, all.Hindsight)
	}

	const unclean = "unclean.leader.election.enable=true"
	without := rebuilt(t, of(dirs, 2, 3, schedule.FirstVoter), Future{}, unclean)
	p := &without.Partitions[0]
	if p.After.Node != -1 || !slices.Equal(p.ISR, []int32{1}) || len(p.Before) != 2 {
		t.Errorf("without the copy of node 1: %+v", p)
	}
	if !slices.Equal(advised(without), []string{"min.insync.replicas=2"}) {
		t.Errorf("%+v", without.Hindsight)
	}
	if without.Played[0].Offline != 1 || without.Played[1].Offline != 0 {
		t.Errorf("an unclean election changes nothing: %+v", without.Played)
	}
}

// cut takes the end from a log, as a loss of power does, and leaves the rest of the directory as it
// is.
func cut(t *testing.T, dir string, part int64) {
	t.Helper()
	file := filepath.Join(dir, "orders-0", "00000000000000000000.log")
	info, err := os.Stat(file)
	if err == nil {
		err = os.Truncate(file, info.Size()/part)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func TestRecordsThatNoDiskHasAreToldByTheCheckpoints(t *testing.T) {
	s := newStage(t, nil)
	s.write(15 * time.Second) // checkpoints have high watermarks every five seconds
	dirs := s.copy()
	for id := range int32(3) {
		cut(t, dirs[id+1][0], 2)
	}
	r := rebuilt(t, of(dirs, 1, 2, 3), Future{})
	if !slices.Equal(advised(r), []string{"flush.messages=1"}) || r.Hindsight[0].Records < 20 {
		t.Errorf("%+v\n%+v", r.Hindsight, r.Partitions[0])
	}
}

func TestWhatTheLeaderLacksIsNamedWithTheCopyThatHasIt(t *testing.T) {
	dirs := lonely(t).copy()
	cut(t, dirs[1][0], 40)
	r := rebuilt(t, of(dirs, 1, 2, 3, schedule.FirstVoter), Future{})
	p := &r.Partitions[0]
	if p.After.Node != 1 || len(p.Lost) != 2 {
		t.Fatalf("%+v", p)
	}
	for i, l := range p.Lost {
		has, _ := p.before(int32(i + 2))
		want := Loss{has.Node, has.Path, p.Before[0].End, has.End, has.End - p.Before[0].End, false, 0}
		if l != want {
			t.Errorf("%+v is lost, not %+v", l, want)
		}
	}
	if r.Played[0].Lost != p.Lost[0].Records() || r.Played[0].Committed != r.Played[0].Lost {
		t.Errorf("%+v", r.Played[0])
	}
}
