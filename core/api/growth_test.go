package api_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/testkit/steps"
	"github.com/lockstep/lockstep/internal/testkit/steps/instrument"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// usualSize is the length of an array in a usual request.
const usualSize = 300

// usage is what the broker spent on one request.
type usage struct {
	steps, allocated, response int64
	busiest                    int // the site with most steps
}

var (
	// slack covers the timers that happen to fire during a request.
	slack = usage{steps: 400_000, allocated: 4 << 20, response: 1 << 10}
	// perRepeated bounds what an element adds to a request that already has an equal one.
	perRepeated = usage{steps: 400, allocated: 6 << 10, response: 256}
	// perDistinct bounds what a new element adds. It may create a partition or describe a topic.
	perDistinct = usage{steps: 5000, allocated: 64 << 10, response: 4 << 10}
)

// maxGrowth bounds the cost of ten times as many elements. Quadratic work has the factor 100.
const maxGrowth = 25

// The test sends each array of each API in the API table at the usual size and ten times that, with
// distinct and with repeated elements, and then past its limit. It runs in a build of the core that
// counts steps. To run one API: LOCKSTEP_API=ShareFetch go test ./core/api -run TestEveryAPI -v
func TestEveryAPIHasBoundedCost(t *testing.T) {
	if os.Getenv(countingBuild) == "" {
		runInCountingBuild(t)
		return
	}
	f := newFixture(t)
	if counted, _ := steps.Take(); counted == 0 {
		t.Fatal("this build counts no steps")
	}
	for _, api := range f.apis() {
		if only := os.Getenv("LOCKSTEP_API"); only != "" && !strings.Contains(only, api.Name) {
			continue
		}
		t.Run(api.Name, func(t *testing.T) {
			f.TB = t
			arrays := arraysOf(api)
			f.checkPastLimit(api, arrays)
			for _, a := range arrays {
				for _, fill := range []filling{repeated, repeatedWithNulls, distinct} {
					if fill != repeatedWithNulls || a.hasArrays {
						f.checkGrowth(a, fill)
					}
				}
			}
		})
	}
}

const countingBuild = "LOCKSTEP_COUNTING_BUILD"

func runInCountingBuild(t *testing.T) {
	overlay, err := instrument.Tree("..", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "test", "-overlay", overlay.File, "-vet=off", "-count=1",
		fmt.Sprint("-v=", testing.Verbose()), "-run", "^"+t.Name()+"$", ".")
	cmd.Env = append(os.Environ(), countingBuild+"=1")
	out, err := cmd.CombinedOutput()
	t.Log(regexp.MustCompile(`site#\d+`).ReplaceAllStringFunc(string(out), func(site string) string {
		id, _ := strconv.Atoi(strings.TrimPrefix(site, "site#"))
		return strings.Join(overlay.Lines[id], " or ")
	}))
	if err != nil {
		t.Fatal(err)
	}
}

// checkGrowth compares requests with one element, the usual number and ten times that.
func (f *fixture) checkGrowth(a array, fill filling) {
	n := min(usualSize, wire.LimitsOf(a.api.Key).Elements/100)
	send := func(size int) usage {
		req := f.request(a, fill, size)
		used, resp := f.measure(req, encode(req, 0))
		if resp == nil {
			f.Errorf("%v, %d %s: the broker closed the connection", a, size, fill)
		} else if size == 1 && fill == repeated {
			f.checkReached(a, resp)
		}
		return used
	}
	each := perRepeated
	if fill == distinct {
		each = perDistinct
	}
	one, usual := send(1), send(n)
	if usual.allocated-one.allocated > int64(10*n)*perDistinct.allocated {
		f.Errorf("%v, %s: %d elements allocate %d bytes; busiest: site#%d",
			a, fill, n, usual.allocated, usual.busiest)
		return // ten times that could exhaust the machine
	}
	large := send(10 * n)
	check := func(unit string, of func(usage) int64) {
		fixed := of(one)
		if fixed > of(usual) {
			// The first request met other work, such as a buffer of the simulated disk that doubled.
			fixed = 0
		}
		linear := maxGrowth * max(of(usual)-fixed, int64(n))
		if of(large)-fixed > min(int64(10*n)*of(each), linear)+of(slack) {
			f.Errorf("%v, %s: %d, %d and %d %s for 1, %d and %d elements; busiest: site#%d",
				a, fill, of(one), of(usual), of(large), unit, n, 10*n, large.busiest)
		}
	}
	check("steps", func(u usage) int64 { return u.steps })
	check("allocated bytes", func(u usage) int64 { return u.allocated })
	check("response bytes", func(u usage) int64 { return u.response })
}

// checkPastLimit sends too many elements, or too many tagged fields if the API has no arrays.
func (f *fixture) checkPastLimit(api wire.API, arrays []array) {
	req, limit := tooLargeRequest(api, arrays)
	if req == nil {
		return // SaslHandshake has neither
	}
	frame := encode(req, 0)
	node := f.nodes[0]
	node.events = nil
	used, resp := f.measure(req, frame)
	// The simulated network copies the frame.
	if used.allocated > 3*int64(len(frame))+slack.allocated || used.steps > 12*int64(limit)+slack.steps {
		f.Errorf("past the limit: %+v for a frame of %d bytes", used, len(frame))
	}
	namesLimit := func(text string) bool {
		return strings.Contains(text, api.Name) && strings.HasSuffix(text, fmt.Sprint("limit is ", limit))
	}
	if !slices.ContainsFunc(node.events, func(e event.Event) bool { return namesLimit(e.Note) }) {
		f.Errorf("past the limit: the log does not name it: %v", node.events)
	}
	hasCode, hasMessage := hasErrorFields(req)
	if !hasCode || resp == nil {
		if hasCode || resp != nil {
			f.Errorf("past the limit: top-level error code: %v, response: %+v", hasCode, resp)
		}
		return
	}
	code, message := topLevelError(resp)
	if f.code("past the limit", code, kerr.InvalidRequest); hasMessage && !namesLimit(message) {
		f.Errorf("past the limit: the message is %q", message)
	}
}

// measure sends a frame on a new connection. The response is nil if the broker closed that instead.
func (f *fixture) measure(req kmsg.Request, frame []byte) (u usage, resp kmsg.Response) {
	x := f.connectionFor(req.Key())
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	steps.Take()
	x.sendBytes(frame)
	x.until("a response", func() bool { return len(x.frames) > 0 || x.closed != nil })
	x.wait(20 * time.Millisecond) // some work follows the response
	u.steps, u.busiest = steps.Take()
	runtime.ReadMemStats(&after)
	u.allocated = int64(after.TotalAlloc - before.TotalAlloc)
	if len(x.frames) == 0 {
		return u, nil
	}
	u.response = int64(len(x.frames[0]))
	x.loop.After(0, x.conn.Close)
	x.wait(20 * time.Millisecond)
	return u, decode(f, req, x.frames[0], 0)
}
