package run

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/sim/client"
	"github.com/lockstep/lockstep/sim/cluster"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Workloads have the node ids from firstWorkloadNode on, and the host names workload0, workload1.
const (
	firstWorkloadNode = 700
	maxWorkloads      = 100
	workloadHost      = "workload"
)

// Workload is a client that a custom checker writes as sequential code. Its function is a
// coroutine: it runs only while the simulation waits for it, so the run stays deterministic.
type Workload struct {
	run     *run
	client  *client.Client
	rand    *rand.Rand
	checker string
	body    func(w *Workload)

	next       func() (struct{}, bool)
	stop       func()
	yield      func(struct{}) bool
	isRunning  bool // the body has the control
	isStopping bool // the faults have ended
	isDone     bool
}

// workloadAborted is the panic that unwinds a workload whose run has ended.
type workloadAborted struct{}

// workloads are all workloads of a run.
type workloads struct {
	all        []*Workload
	hasStarted bool
}

// add adds a client that runs body when the main phase begins.
func (ws *workloads) add(r *run, checker string, body func(w *Workload)) {
	n := len(ws.all)
	if n == maxWorkloads || ws.hasStarted {
		panic(cluster.HarnessError(fmt.Sprintf("checker %s: a run can have at most %d workloads, "+
			"and only Start can add them", checker, maxWorkloads)))
	}
	host := workloadHost + strconv.Itoa(n)
	ws.all = append(ws.all, &Workload{
		run: r, client: r.clients.NewPlain(host, firstWorkloadNode+int32(n)),
		rand: r.world.Stream(r.schedule.Seed, host), checker: checker, body: body,
	})
}

// Request sends a request to a broker and waits for the response, at most the schedule's request
// timeout. After an error the request may still have taken effect.
//
// Version 0 stands for the oldest version that brokers serve. A Produce with acks=0 returns nil.
func (w *Workload) Request(broker int32, req kmsg.Request) (resp kmsg.Response, err error) {
	w.prepare(broker, req)
	produce, isProduce := req.(*kmsg.ProduceRequest)
	w.await(func(resume func()) {
		w.client.Send(broker, req, w.client.Timeout, client.AskerFunc(func(lent kmsg.Response, failure error) {
			if err = failure; err == nil && lent != nil {
				resp = req.ResponseKind()
				err = resp.ReadFrom(lent.AppendTo(nil)) // the network reuses the lent bytes
			}
			w.client.Loop.After(0, resume)
		}), isProduce && produce.Acks == 0)
	})
	return resp, err
}

// prepare sets the default version. A request that no broker could serve is a bug of the workload.
func (w *Workload) prepare(broker int32, req kmsg.Request) {
	api, isKnown := wire.Lookup(req.Key())
	if req.GetVersion() == 0 {
		req.SetVersion(api.Min)
	}
	switch n, version := w.run.cluster.ByID(broker), req.GetVersion(); {
	case n == nil || !n.IsBroker():
		w.fail("sent a request to node %d; the brokers are %v", broker,
			schedule.BrokerIDs(&w.run.schedule.Options.Cluster))
	case !isKnown:
		w.fail("sent %s, which brokers do not serve", kmsg.NameForKey(req.Key()))
	case version < api.Min || version > api.Max:
		w.fail("sent %s version %d; brokers serve %d to %d",
			wire.KeyName(req.Key()), version, api.Min, api.Max)
	}
}

// Sleep waits for d and reports whether faults are still being injected. When they have ended, it
// also waits until the cluster has recovered, so the code after a loop can verify the final state.
func (w *Workload) Sleep(d time.Duration) bool {
	sleep := func(d time.Duration) {
		w.await(func(resume func()) { w.client.Loop.After(d, resume) })
	}
	sleep(max(d, time.Millisecond)) // a loop must let time pass
	for w.isStopping && w.run.cluster.Ailment() != "" {
		sleep(client.RetryBackoff)
	}
	return !w.isStopping
}

// AnyBroker draws one of the brokers, which may be down.
func (w *Workload) AnyBroker() int32 {
	brokers := schedule.BrokerIDs(&w.run.schedule.Options.Cluster)
	return brokers[w.rand.IntN(len(brokers))]
}

// Rand is the workload's source of randomness, derived from the seed.
func (w *Workload) Rand() *rand.Rand { return w.rand }

// await begins an operation and gives the control back to the simulation until resume is called.
func (w *Workload) await(begin func(resume func())) {
	if !w.isRunning {
		w.fail("called Request or Sleep outside of the workload's own function")
	}
	begin(w.resume)
	if !w.yield(struct{}{}) {
		panic(workloadAborted{})
	}
}

func (w *Workload) resume() {
	w.isRunning = true
	_, isWaiting := w.next()
	w.isRunning, w.isDone = false, !isWaiting
}

func (w *Workload) fail(format string, args ...any) {
	panic(cluster.HarnessError("checker " + w.checker + " " + fmt.Sprintf(format, args...)))
}

func (w *Workload) coroutine(yield func(struct{}) bool) {
	defer func() {
		switch x := recover().(type) {
		case nil, workloadAborted:
		case cluster.HarnessError:
			panic(x)
		default: // the coroutine's stack is lost when the panic reaches the simulation
			w.fail("panicked in its workload: %v\n%s", x, debug.Stack())
		}
	}()
	w.yield = yield
	w.body(w)
}

// start runs the workloads from now on.
func (ws *workloads) start() {
	ws.hasStarted = true
	for _, w := range ws.all {
		w.next, w.stop = iter.Pull(w.coroutine)
		w.client.Loop.After(0, w.resume)
	}
}

// stop tells the workloads that the faults have ended.
func (ws *workloads) stop() {
	for _, w := range ws.all {
		w.isStopping = true
	}
}

// unsettled names a workload that still runs; empty if none does.
func (ws *workloads) unsettled() string {
	for _, w := range ws.all {
		if !w.isDone {
			return "the workload of checker " + w.checker + " has not returned"
		}
	}
	return ""
}

// release unwinds the workloads of a run that has ended.
func (ws *workloads) release() {
	for _, w := range ws.all {
		if w.stop != nil && !w.isDone {
			w.isRunning = true // deferred calls of the body may reach await, which unwinds again
			w.stop()
		}
	}
}

// workloadNode returns the node id of a workload's host.
func workloadNode(host string) (id int32, ok bool) {
	number, ok := strings.CutPrefix(host, workloadHost)
	n, _ := strconv.Atoi(number)
	return firstWorkloadNode + int32(n), ok
}

// workloadHostOf returns the host name of a workload's node.
func workloadHostOf(id int32) (host string, ok bool) {
	n := int(id - firstWorkloadNode)
	return workloadHost + strconv.Itoa(n), n >= 0 && n < maxWorkloads
}
