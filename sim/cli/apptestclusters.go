package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/lockstep/lockstep/internal/apptest/appfuzz"
	"github.com/lockstep/lockstep/serve"
	"github.com/lockstep/lockstep/sim"
	simrun "github.com/lockstep/lockstep/sim/run"
)

// testRun has the clusters of one run of lockstep test. The main one is at the addresses in the
// command's environment. Each lockstep serve of the command attaches to the run and gets a fresh
// cluster: a new main one if that is free, or else one at other addresses. The run's faults count
// the requests to all of them.
type testRun struct {
	flags   serveFlags
	trial   appfuzz.Trial
	doors   []serve.Door // of the main cluster
	control *http.Server
	address string // of control
	// environment has the command's variables.
	environment []string

	observing sync.Mutex // the loops of several clusters share the trial's observer

	mu       sync.Mutex
	main     *runCluster
	clusters []*runCluster
	isClosed bool
	own      []*security // of clusters whose security differs from the run's
}

// runCluster is one cluster of a run. It implements serve.HitObserver.
type runCluster struct {
	run    *testRun
	server *serve.Server
	api    http.Handler
	notice serve.Notice

	isAttached, hasFailed bool // guarded by run.mu
	isUsed, isHealed      bool // guarded by run.observing
}

// borrowedDoor stays with the run when its cluster stops.
type borrowedDoor struct{ serve.Door }

func (borrowedDoor) Close() {}

func startRun(flags serveFlags, t appfuzz.Trial) (*testRun, error) {
	doors, l, err := openPorts(flags.brokers, 0)
	if err != nil {
		return nil, err
	}
	flags.seed = t.Seed
	r := &testRun{flags: flags, trial: t, doors: doors, address: l.Addr().String()}
	r.control = &http.Server{Handler: r, ReadHeaderTimeout: 10 * time.Second}
	r.mu.Lock()
	go func() { _ = r.control.Serve(l) }()
	if err = r.startMain(flags); err == nil {
		r.environment = environment(&r.main.notice)
	}
	r.mu.Unlock()
	if err != nil {
		_, _ = r.close()
		return nil, err
	}
	return r, nil
}

func (r *testRun) startMain(flags serveFlags) error {
	var doors []serve.Door
	for _, d := range r.doors {
		doors = append(doors, borrowedDoor{d})
	}
	c, err := r.start(flags, doors, r.address)
	if err == nil {
		r.main = c
	}
	return err
}

// start takes the doors over. The caller holds r.mu.
func (r *testRun) start(flags serveFlags, doors []serve.Door, control string) (*runCluster, error) {
	s, err := flags.plain()
	if err != nil {
		closeDoors(doors)
		return nil, err
	}
	s.Scenario = "test"
	c := &runCluster{run: r}
	c.server, err = flags.security.Start(serve.Options{
		Schedule: s, Doors: doors, Speed: serve.Wall, Observer: c, WaitTimeout: r.trial.WaitTimeout,
	})
	if err != nil {
		return nil, err
	}
	c.api, c.notice = c.server.Control(), flags.notice(c.server, s, control)
	c.notice.UnderTest = true
	r.clusters = append(r.clusters, c)
	return c, nil
}

// ServeHTTP serves the main cluster's control API, and POST /attach.
func (r *testRun) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if isFromProgram(req, "/attach") {
		r.serveAttach(w, req)
		return
	}
	r.mu.Lock()
	main := r.main
	r.mu.Unlock()
	if main == nil {
		http.NotFound(w, req)
		return
	}
	main.ServeHTTP(w, req)
}

// ServeHTTP serves the control API, and POST /failed: the test that used this cluster has failed.
func (c *runCluster) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if !isFromProgram(req, "/failed") {
		c.api.ServeHTTP(w, req)
		return
	}
	c.run.mu.Lock()
	c.hasFailed = true
	c.run.mu.Unlock()
	w.Header().Set("Content-Type", "text/plain")
}

// isFromProgram reports whether a request is a POST to a path that no browser has sent. Browsers
// add Origin to every POST.
func isFromProgram(req *http.Request, path string) bool {
	return req.Method == http.MethodPost && req.URL.Path == path && req.Header.Get("Origin") == ""
}

// serveAttach responds with an attachment at once, and with another one when the cluster has
// stopped. It stops the cluster when the caller disconnects.
func (r *testRun) serveAttach(w http.ResponseWriter, req *http.Request) {
	respond := func(a attachment, err error) {
		if err != nil {
			a.Error = err.Error()
		}
		_ = json.NewEncoder(w).Encode(a)
		_ = http.NewResponseController(w).Flush()
	}
	wanted, err := readAttachRequest(req)
	if err != nil {
		respond(attachment{}, err)
		return
	}
	c, release, err := r.attach(wanted)
	if err != nil {
		respond(attachment{}, err)
		return
	}
	defer release()
	respond(attachment{Notice: &c.notice}, nil)
	select {
	case <-req.Context().Done():
	case <-c.server.Done():
	}
	var last attachment
	recording, err := c.server.Stop()
	if err == nil && wanted.Record {
		last.Recording = recording.String()
	}
	respond(last, err)
}

// attach finds or starts the cluster for a request. The caller calls release after it has stopped.
func (r *testRun) attach(wanted *attachRequest) (c *runCluster, release func(), err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	flags := wanted.over(r.flags)
	if _, err := flags.plain(); err != nil {
		return nil, nil, err
	}
	if r.isClosed {
		return nil, nil, errors.New("the run of lockstep test has ended")
	}
	if wanted.hasOtherSecurity(&r.flags) {
		if flags.security, err = wanted.Secured.open(); err != nil {
			return nil, nil, err
		}
		r.own = append(r.own, flags.security)
	}
	isRunning := !isClosed(r.main.server.Done())
	switch {
	case flags.port != 0 || flags.brokers != len(r.doors) || isRunning && r.main.isAttached:
		return r.startOther(flags)
	case isRunning && r.main.hasClients():
		if lack := wanted.lackOf(&r.flags); lack != "" {
			return nil, nil, fmt.Errorf("a client already uses the cluster at "+
				"$KAFKA_BOOTSTRAP_SERVERS, which was started without %s: give that to lockstep "+
				"test, or start the cluster before the client", lack)
		}
	default:
		_, _ = r.main.server.Stop() // close reports the error
		if err := r.startMain(flags); err != nil {
			return nil, nil, errors.Join(err, r.startMain(r.flags))
		}
	}
	r.main.isAttached = true
	return r.main, func() {}, nil
}

func (r *testRun) startOther(flags serveFlags) (c *runCluster, release func(), err error) {
	doors, l, err := openPorts(flags.brokers, flags.port)
	if err != nil {
		return nil, nil, err
	}
	if c, err = r.start(flags, doors, l.Addr().String()); err != nil {
		l.Close()
		return nil, nil, err
	}
	control := &http.Server{Handler: c, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = control.Serve(l) }()
	return c, func() { shutDown(control) }, nil
}

// close stops all clusters. It returns the recording of the first one whose test has failed, or
// else of the last one that had faults, or else of the last one.
func (r *testRun) close() (recording *sim.Schedule, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isClosed = true
	r.control.Close()
	hasFailed := false
	for _, c := range r.clusters {
		s, stopErr := c.server.Stop()
		err = errors.Join(err, stopErr)
		isBetter := c.hasFailed || len(s.Faults) > 0 || recording == nil || len(recording.Faults) == 0
		if isBetter && !hasFailed {
			recording, hasFailed = s, c.hasFailed
		}
	}
	closeDoors(r.doors)
	for _, s := range r.own {
		s.close()
	}
	return recording, err
}

// OnRequest implements serve.Observer.
func (c *runCluster) OnRequest(l *simrun.Live, broker int32, frame []byte) []serve.Fault {
	c.run.observing.Lock()
	defer c.run.observing.Unlock()
	if c.isUsed = true; c.isHealed {
		return nil
	}
	return c.run.trial.Observer.OnRequest(l, broker, frame)
}

// OnSender implements serve.SenderObserver.
func (c *runCluster) OnSender(client, server net.Addr) {
	if o, ok := c.run.trial.Observer.(serve.SenderObserver); ok {
		c.run.observing.Lock()
		defer c.run.observing.Unlock()
		o.OnSender(client, server)
	}
}

// OnHit implements serve.HitObserver.
func (c *runCluster) OnHit(label string) {
	c.run.observing.Lock()
	defer c.run.observing.Unlock()
	c.run.trial.Observer.OnHit(label)
}

// OnHealAll implements serve.Observer. The clusters of later tests still get faults.
func (c *runCluster) OnHealAll() {
	c.run.observing.Lock()
	defer c.run.observing.Unlock()
	c.isHealed = true
}

func (c *runCluster) hasClients() bool {
	c.run.observing.Lock()
	defer c.run.observing.Unlock()
	return c.isUsed
}

func isClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// openPorts opens the brokers' ports from first on, and the control API's after them. With first 0
// it chooses free ones.
func openPorts(brokers, first int) ([]serve.Door, net.Listener, error) {
	doors, err := serve.Doors(brokers, first)
	if err != nil {
		return nil, nil, fmt.Errorf("%w; --port 0 chooses free ports", err)
	}
	port := 0
	if first != 0 {
		port = first + brokers
	}
	l, err := net.Listen("tcp4", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		closeDoors(doors)
		return nil, nil, fmt.Errorf("the control API: %w; --port 0 chooses free ports", err)
	}
	return doors, l, nil
}

func closeDoors(doors []serve.Door) {
	for _, d := range doors {
		d.Close()
	}
}

// shutDown closes a control API after its response to a stop.
func shutDown(control *http.Server) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	_ = control.Shutdown(ctx)
}
