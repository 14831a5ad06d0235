package serve

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"
)

// route is a request that the control API takes.
type route struct {
	method, path, doc string
	query             []parameter
	takes             any // a value of the type that the body has as JSON; nil: there is no body
	gives             any // the same for the answer; "": text
	handle            func(s *Server, r *http.Request) (any, error)
}

type parameter struct{ name, doc string }

// ended is an answer that has nothing to say.
type ended struct{}

// clockwork is what changes the time. One field is set.
type clockwork struct {
	Advance *Duration `json:"advance,omitempty"` // passes at once; timeouts strike
	Jump    *Duration `json:"jump,omitempty"`    // moves the wall clocks only
	Speed   *string   `json:"speed,omitempty"`   // "wall", "manual" or a number
}

type named struct {
	Node string `json:"node"`
}

type hitCount struct {
	Hits int `json:"hits"`
}

type led struct {
	Partition string `json:"partition"` // as "orders/0"
}

func routes() []route {
	return []route{
		{
			method: "GET", path: "/state", doc: "the current brokers, topics, groups and faults", gives: &State{},
			handle: func(s *Server, _ *http.Request) (any, error) { return s.State() },
		}, {
			method: "GET", path: "/records", doc: "the acknowledged records, and the lost ones " +
				"among them",
			gives:  &Records{},
			handle: func(s *Server, _ *http.Request) (any, error) { return s.Records() },
		}, {
			method: "GET", path: "/recording", doc: "the run so far as a schedule, which lockstep replay runs again",
			gives: "",
			handle: func(s *Server, _ *http.Request) (any, error) {
				recording, err := s.Recording()
				if err != nil {
					return nil, err
				}
				return recording.String(), nil
			},
		}, {
			method: "POST", path: "/faults", doc: "injects a fault; lockstep faults lists the kinds", takes: Fault{},
			gives: Fault{},
			handle: body(func(_ context.Context, s *Server, f Fault) (any, error) {
				return s.Strike(f)
			}),
		}, {
			method: "DELETE", path: "/faults", doc: "ends faults and starts killed nodes", gives: []Fault{},
			query:  []parameter{{"of", "a fault's label, a host or a client id; all if it is missing"}},
			handle: func(s *Server, r *http.Request) (any, error) { return s.Heal(r.URL.Query().Get("of")) },
		}, {
			method: "GET", path: "/hits", gives: hitCount{},
			doc:   "how many requests a fault of a client or of requests has hit, also after its end",
			query: []parameter{{"of", "the fault's label"}},
			handle: func(s *Server, r *http.Request) (any, error) {
				hits, err := s.Hits(r.URL.Query().Get("of"))
				return hitCount{hits}, err
			},
		}, {
			method: "POST", path: "/restart", doc: "kills a broker and starts it at once", takes: named{},
			gives:  ended{},
			handle: body(func(_ context.Context, s *Server, n named) (any, error) { return ended{}, s.Restart(n.Node) }),
		}, {
			method: "POST", path: "/move-leader", doc: "makes another broker a partition's leader", takes: led{}, gives: ended{},
			handle: body(func(ctx context.Context, s *Server, p led) (any, error) {
				return ended{}, s.MoveLeader(ctx, p.Partition)
			}),
		}, {
			method: "POST", path: "/time", doc: "advances time, moves the wall clocks, or " +
				"changes the speed",
			takes: clockwork{}, gives: ended{}, handle: body(func(ctx context.Context, s *Server, c clockwork) (any, error) {
				return s.turn(ctx, c)
			}),
		}, {
			method: "POST", path: "/wait", doc: "responds when a condition holds, or with 504 " +
				"after the timeout",
			takes: Condition{}, gives: ended{},
			handle: body(func(ctx context.Context, s *Server, c Condition) (any, error) {
				return ended{}, s.Wait(ctx, c)
			}),
		}, {
			method: "POST", path: "/stop", doc: "stops the cluster and returns its recording", gives: "",
			handle: func(s *Server, _ *http.Request) (any, error) {
				recording, err := s.Stop()
				if err != nil {
					return nil, err
				}
				return recording.String(), nil
			},
		},
	}
}

// body has a handler get what the request's body says. The context ends when the caller has gone.
func body[T any](f func(ctx context.Context, s *Server, v T) (any, error)) func(*Server, *http.Request) (any, error) {
	return func(s *Server, r *http.Request) (any, error) {
		var v T
		d := json.NewDecoder(r.Body)
		d.DisallowUnknownFields()
		err := d.Decode(&v)
		switch {
		case errors.Is(err, io.EOF):
			err = errors.New("it is empty")
		case err == nil:
			if _, after := d.Token(); !errors.Is(after, io.EOF) {
				err = errors.New("text follows the JSON value")
			}
		}
		if err != nil {
			return nil, fmt.Errorf("the body does not match /openapi.json: %w", err)
		}
		return f(r.Context(), s, v)
	}
}

func (s *Server) turn(ctx context.Context, c clockwork) (any, error) {
	switch {
	case c.Advance != nil && c.Jump == nil && c.Speed == nil:
		return ended{}, s.Advance(ctx, time.Duration(*c.Advance))
	case c.Jump != nil && c.Advance == nil && c.Speed == nil:
		return ended{}, s.Jump(time.Duration(*c.Jump))
	case c.Speed != nil && c.Advance == nil && c.Jump == nil:
		speed, err := ParseSpeed(*c.Speed)
		if err != nil {
			return nil, err
		}
		return ended{}, s.SetSpeed(speed)
	}
	return nil, errors.New("specify exactly one of advance, jump and speed")
}

// Control is the control API as an HTTP handler.
func (s *Server) Control() http.Handler {
	mux := http.NewServeMux()
	for _, r := range routes() {
		mux.HandleFunc(r.method+" "+r.path, func(w http.ResponseWriter, req *http.Request) {
			err := r.checkQuery(req)
			var answer any
			if err == nil {
				answer, err = r.handle(s, req)
			}
			if err != nil {
				refuse(w, statusOf(err), err.Error())
				return
			}
			write(w, answer)
		})
	}
	mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, _ *http.Request) { write(w, openAPI()) })
	mux.HandleFunc("/", refuseUnknown)
	return onlyLocal(mux)
}

// checkQuery finds a parameter that the route does not have. To leave it out would mean something else.
func (r *route) checkQuery(req *http.Request) error {
	for name := range req.URL.Query() { // order: any of them
		if !slices.ContainsFunc(r.query, func(p parameter) bool { return p.name == name }) {
			return fmt.Errorf("%s %s has no parameter %s; see /openapi.json", r.method, r.path, name)
		}
	}
	return nil
}

// refuseUnknown answers what no route takes.
func refuseUnknown(w http.ResponseWriter, req *http.Request) {
	var methods []string
	for _, r := range routes() {
		if r.path == req.URL.Path {
			methods = append(methods, r.method)
		}
	}
	if len(methods) == 0 {
		refuse(w, http.StatusNotFound, fmt.Sprintf("there is no %s; see /openapi.json", req.URL.Path))
		return
	}
	w.Header().Set("Allow", strings.Join(methods, ", "))
	refuse(w, http.StatusMethodNotAllowed,
		fmt.Sprintf("%s takes %s, not %s", req.URL.Path, strings.Join(methods, " and "), req.Method))
}

func refuse(w http.ResponseWriter, status int, why string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(failure{why})
}

// failure is an answer that says what went wrong.
type failure struct {
	Error string `json:"error"`
}

func write(w http.ResponseWriter, answer any) {
	if text, ok := answer.(string); ok {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = io.WriteString(w, text)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(answer)
}

func statusOf(err error) int {
	switch {
	case errors.Is(err, ErrTimeout):
		return http.StatusGatewayTimeout
	case errors.Is(err, ErrNoEffect):
		return http.StatusConflict
	case errors.Is(err, ErrStopped):
		return http.StatusServiceUnavailable
	}
	return http.StatusBadRequest
}

// onlyLocal refuses what a page of the web has a browser ask, under whatever name it found this
// machine.
func onlyLocal(h http.Handler) http.Handler {
	protection := http.NewCrossOriginProtection()
	protection.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusForbidden, "requests from web pages are not allowed")
	}))
	guarded := protection.Handler(h)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.Host)
		if err != nil {
			host = r.Host
		}
		if ip := net.ParseIP(host); host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			refuse(w, http.StatusForbidden, "only programs on this machine may connect, at "+
				"127.0.0.1")
			return
		}
		guarded.ServeHTTP(w, r)
	})
}
