package lab

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/lockstep/lockstep/scheduler/virtual"
	"github.com/lockstep/lockstep/sim/schedule"
)

// scene is one run of an attack, without the rule.
type scene struct {
	title    string // empty if the faults are random
	schedule *schedule.Schedule
}

// parseScenes reads a file of scenes. It begins with the schedule that they share. A line such as
// "== 3 The leader dies" begins a scene that runs with 3 seeds; its lines extend that schedule.
//
// $A, $B and $C stand for the three brokers, and $X and $Y for brokers 2 and 3. A scene runs with
// each assignment of them that changes its title, so a rule gains nothing from an id or a position.
func parseScenes(text string) (scenes []scene) {
	seen := map[string]bool{}
	for _, ids := range []string{"12323", "13232", "21323", "23123", "31223", "32123"} {
		brokers := strings.NewReplacer(
			"$A", ids[0:1], "$B", ids[1:2], "$C", ids[2:3], "$X", ids[3:4], "$Y", ids[4:5])
		parts := strings.Split(brokers.Replace(text), "\n== ")
		for _, part := range parts[1:] {
			if heading, lines, _ := strings.Cut(part, "\n"); !seen[heading] {
				seen[heading] = true
				scenes = append(scenes, parseScene(heading, parts[0]+"\n"+lines)...)
			}
		}
	}
	return scenes
}

// parseScene returns a scene once for each of its seeds, which begin at 1 or at its seed line.
func parseScene(heading, text string) (scenes []scene) {
	count, title, _ := strings.Cut(heading, " ")
	var seeds uint64
	s, err := schedule.ParseSchedule(text)
	if err == nil {
		_, err = fmt.Sscan(count, &seeds)
	}
	if err != nil {
		panic(fmt.Sprintf("lab: %s: %v", heading, err)) // a test reads all scenes
	}
	first := max(s.Seed, 1)
	for seed := range seeds {
		s = s.Clone()
		s.Seed = first + seed
		scenes = append(scenes, scene{title, s})
	}
	return scenes
}

// maxFaults is how many faults a run has at most.
const maxFaults = 4

// drawnKinds are the faults of drawn scenes. None of them takes data from a disk, because the
// built-in rules also lose records then.
var drawnKinds = []schedule.Kind{
	schedule.Kill, schedule.Pause, schedule.CleanRestart, schedule.Isolate,
	schedule.IsolateNodes, schedule.PartitionTwo, schedule.PartitionOne, schedule.Clog,
}

// draw returns the world of one of the lab's scenes with random faults.
func (l *Lab) draw(seed uint64) scene {
	r := virtual.Rand(seed, "lab")
	s := l.scenes[r.IntN(len(l.scenes))].schedule.Clone()
	s.Seed, s.Faults = seed, nil
	for i := range 1 + r.IntN(maxFaults) {
		s.Faults = append(s.Faults, drawFault(r, i, &s.Options))
	}
	schedule.SortFaults(s.Faults)
	return scene{schedule: s}
}

func drawFault(r *rand.Rand, number int, o *schedule.Options) schedule.Fault {
	upTo := func(d time.Duration) time.Duration {
		return time.Duration(1+r.Int64N(d.Milliseconds())) * time.Millisecond
	}
	nodes := schedule.NodeIDs(&o.Cluster)
	r.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	f := schedule.Fault{
		Kind: drawnKinds[r.IntN(len(drawnKinds))], At: upTo(o.For * 3 / 4), For: upTo(o.For / 2),
		Target: schedule.NodeName(nodes[0]),
	}
	if f.Label = fmt.Sprintf("%s/%d", f.Kind, number); f.Kind.HasPeer() {
		f.Peer = schedule.NodeName(nodes[1])
	}
	return f
}
