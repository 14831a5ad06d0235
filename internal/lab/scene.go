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
	title    string
	schedule *schedule.Schedule
}

// parseScenes reads a file of scenes. It begins with the schedule that they share. A line such as
// "== 3 The leader dies" begins a scene that runs with 3 seeds; its lines extend that schedule.
func parseScenes(text string) (scenes []scene) {
	parts := strings.Split(text, "\n== ")
	for _, part := range parts[1:] {
		heading, lines, _ := strings.Cut(part, "\n")
		count, title, _ := strings.Cut(heading, " ")
		var seeds uint64
		s, err := schedule.ParseSchedule(parts[0] + "\n" + lines)
		if err == nil {
			_, err = fmt.Sscan(count, &seeds)
		}
		if err != nil {
			panic(fmt.Sprintf("lab: %s: %v", heading, err)) // a test reads all scenes
		}
		for seed := range seeds {
			s = s.Clone()
			s.Seed = seed + 1
			scenes = append(scenes, scene{title, s})
		}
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
	return scene{fmt.Sprintf("Seed %d", seed), s}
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
