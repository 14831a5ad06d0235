package simstore

import (
	"errors"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/disk"
	"github.com/lockstep/lockstep/disk/simdisk"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

var errPending = errors.New("done has not run")

type rig struct {
	*Bucket
	node  *virtual.Node
	store *Client
}

func newRig(seed uint64) rig {
	world := virtual.New(seed)
	b := New(world, seed, Options{})
	return rig{b, world.Node(1), b.Client(world.Node(1))}
}

func (r rig) run(d time.Duration) { r.world.RunUntil(r.world.Now().Add(d)) }

// put starts a Put, whose result is errPending until done.
func (r rig) put(key string) (result *error, cancel disk.Cancel) {
	result = new(errPending)
	body := disk.Body{Bytes: []byte(key)}
	return result, r.store.Put(key, body, func(err error) { *result = err })
}

func (r rig) has(key string) bool {
	_, ok := r.Object(key)
	return ok
}

func TestEachFaultHasItsResultAndEffect(t *testing.T) {
	for _, c := range []struct {
		kind           Kind
		result         error
		lands, affects bool
	}{
		{Hang, errPending, false, true},
		{LoseResponse, errPending, true, true},
		{LandLate, errPending, false, true},
		{Unavailable, disk.ErrStoreUnavailable, false, true},
		{CutBody, disk.ErrStoreUnavailable, false, true},
		{Reject, disk.ErrStoreRejected, false, true},
		{FlipBit, nil, true, false},
		{Slow, nil, true, true},
	} {
		r := newRig(1)
		injection := r.Inject(Fault{Kind: c.kind, Delay: time.Second})
		result, _ := r.put("a")
		injection.Heal()
		healed, _ := r.put("b")
		r.run(time.Hour)
		if !errors.Is(*result, c.result) || r.has("a") != c.lands || *healed != nil {
			t.Errorf("%s: result %v, landed %t; after Heal %v", c.kind,
				*result, r.has("a"), *healed)
		}
		if n := injection.Effects(); (n == 1) != c.affects || r.Effects(c.kind) != n {
			t.Errorf("%s: %d effects, %d of the kind", c.kind, n, r.Effects(c.kind))
		}
	}
}

func TestFaultSelectsNodesOperationsAndAShareOfCalls(t *testing.T) {
	r := newRig(1)
	otherNode := r.Inject(Fault{Kind: Hang, Nodes: []int32{2}})
	otherOp := r.Inject(Fault{Kind: Hang, Ops: OpGet | OpList})
	some := r.Inject(Fault{Kind: Reject, Nodes: []int32{1}, Ops: OpPut, Percent: 30})
	for i := range 1000 {
		r.put(fmt.Sprint(i))
	}
	r.run(time.Second)
	n := some.Effects()
	if otherNode.Effects()+otherOp.Effects() > 0 || n < 250 || n > 350 || r.Len() != 1000-int(n) {
		t.Errorf("effects %d, %d and %d; %d objects",
			otherNode.Effects(), otherOp.Effects(), n, r.Len())
	}
}

func TestLatePutLandsWithinItsDelayAfterTheCancel(t *testing.T) {
	for seed := range uint64(20) {
		r := newRig(seed)
		r.Inject(Fault{Kind: LandLate, Delay: time.Minute})
		result, cancel := r.put("a")
		r.run(time.Hour)
		cancel()
		r.run(0)
		if !errors.Is(*result, disk.ErrCanceled) || r.has("a") {
			t.Fatalf("seed %d: at the cancel: %v, landed %t", seed, *result, r.has("a"))
		}
		if r.run(time.Minute); !r.has("a") {
			t.Fatalf("seed %d: the Put has not landed", seed)
		}
	}
}

func TestSlowCallIsSlowAndItsCancelPreventsALaterEffect(t *testing.T) {
	r := newRig(1)
	r.Inject(Fault{Kind: Slow, Delay: time.Hour})
	slow, _ := r.put("a")
	_, cancel := r.put("b")
	cancel()
	if r.run(29 * time.Minute); *slow != errPending {
		t.Errorf("after less than half the delay: %v", *slow)
	}
	if r.run(32 * time.Minute); *slow != nil || r.has("b") {
		t.Errorf("after the delay: %v; the canceled Put landed: %t", *slow, r.has("b"))
	}
}

func TestFlippedBitIsOnlyInTheResponse(t *testing.T) {
	r := newRig(1)
	r.SetObject("a", make([]byte, 100))
	injection := r.Inject(Fault{Kind: FlipBit})
	p, flipped := make([]byte, 100), 0
	r.store.Get("a", 0, p, func(int, int64, error) {})
	if slices.Contains(p, 0) {
		t.Error("Get has not overwritten its buffer")
	}
	r.run(time.Second)
	for _, b := range p {
		flipped += bits.OnesCount8(b)
	}
	content, _ := r.Object("a")
	if flipped != 1 || injection.Effects() != 1 || slices.Max(content) > 0 {
		t.Errorf("%d bits flipped, %d counted; the object is %v",
			flipped, injection.Effects(), content)
	}
}

func TestPutOfAKilledNodeLandsWithoutItsCallback(t *testing.T) {
	r := newRig(1)
	var before, after *error
	r.node.Post(func() {
		before, _ = r.put("before")
		r.node.Kill()
		after, _ = r.put("after") // the rest of the turn
	})
	r.run(time.Hour)
	if *before != errPending || *after != errPending ||
		!slices.Equal(r.Keys(""), []string{"before"}) {
		t.Errorf("results %v and %v, objects %q", *before, *after, r.Keys(""))
	}
}

func TestPausedNodeGetsItsCallbackLater(t *testing.T) {
	r := newRig(1)
	result, _ := r.put("a")
	r.node.Pause()
	if r.run(time.Hour); *result != errPending || !r.has("a") {
		t.Fatalf("while paused: %v, landed %t", *result, r.has("a"))
	}
	r.node.Resume()
	if r.run(0); *result != nil {
		t.Errorf("after the pause: %v", *result)
	}
}

func TestObserverSeesEachChangeAfterItsEffect(t *testing.T) {
	r := newRig(1)
	var seen []string
	r.Observe(func(c Change) {
		seen = append(seen, fmt.Sprintf("%d %s deleted=%t existed=%t %q size=%d",
			c.Node, c.Key, c.Deleted, c.Existed, c.Content, r.Size()))
	})
	r.put("abc")
	for range 2 {
		r.run(time.Second)
		r.Client(r.world.Node(2)).Delete("abc", func(error) {})
	}
	r.run(time.Second)
	want := []string{
		`1 abc deleted=false existed=false "abc" size=3`,
		`2 abc deleted=true existed=true "abc" size=0`,
		`2 abc deleted=true existed=false "" size=0`,
	}
	if !slices.Equal(seen, want) {
		t.Errorf("got %q", seen)
	}
}

func (r rig) openSegment() (*simdisk.Disk, disk.Body) {
	d := simdisk.New(r.node, 1, simdisk.Options{})
	body := disk.Body{Region: disk.Region{Len: 3}}
	d.Open("log", func(f disk.File, _ int64, _ error) {
		body.Region.File = f
		f.WriteAt([][]byte{[]byte("abc")}, 0, func(error) {})
	})
	r.run(time.Second)
	return d, body
}

func TestReadErrorFailsThePut(t *testing.T) {
	r := newRig(1)
	d, body := r.openSegment()
	d.FailNext(simdisk.OpRead, disk.ErrIO)
	result := errPending
	r.store.Put("a", body, func(err error) { result = err })
	if r.run(time.Second); !errors.Is(result, disk.ErrIO) || r.has("a") {
		t.Errorf("result %v, landed %t", result, r.has("a"))
	}
}

func TestMisuseOfABodyStopsTheSimulation(t *testing.T) {
	for want, misuse := range map[string]func(r rig){
		"changed before its done": func(r rig) {
			p := []byte("abc")
			r.store.Put("a", disk.Body{Bytes: p}, func(error) {})
			p[0]++
		},
		"after its last Close": func(r rig) {
			_, body := r.openSegment()
			r.store.Put("a", body, func(error) {})
			body.Region.File.Close()
		},
	} {
		t.Run(want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("panic: %s", got)
				}
			}()
			r := newRig(1)
			misuse(r)
			r.run(time.Second)
		})
	}
}

func TestSeedDeterminesTheRun(t *testing.T) {
	history := func(seed uint64) string {
		r := newRig(seed)
		var text strings.Builder
		r.Observe(func(c Change) { fmt.Fprintln(&text, r.world.Now(), c.Key) })
		r.Inject(Fault{Kind: Unavailable, Percent: 50})
		for i := range 20 {
			r.put(fmt.Sprint(i))
		}
		r.run(time.Second)
		return text.String()
	}
	if first := history(1); first != history(1) || first == history(2) {
		t.Errorf("seed 1 twice, and seed 2:\n%s\n%s\n%s", first, history(1), history(2))
	}
}
