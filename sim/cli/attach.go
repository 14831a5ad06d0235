package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/serve"
	"github.com/spf13/pflag"
)

// Under lockstep test, lockstep serve gets its cluster from the run, so that it has the run's
// faults. The clients for other languages run lockstep serve, and so need no code for that.

// attachRequest is the flags of a lockstep serve under lockstep test.
type attachRequest struct {
	Brokers     int // 0: as many as the run has
	Port        int
	Topics, Set []string
	Secured     securityFlags // if it has any, they replace all of the run's
	Record      bool          // the last attachment must have the recording
}

// attachment is one line of the response to an attachRequest.
type attachment struct {
	Notice    *serve.Notice `json:",omitempty"`
	Recording string        `json:",omitempty"`
	Error     string        `json:"error,omitempty"`
}

func readAttachRequest(req *http.Request) (*attachRequest, error) {
	body, err := io.ReadAll(req.Body) // to its end, or the server would notice no disconnect
	if err != nil {
		return nil, err
	}
	wanted := new(attachRequest)
	return wanted, json.Unmarshal(body, wanted)
}

// over returns the run's flags with those of the request, which take precedence.
func (a *attachRequest) over(run serveFlags) serveFlags {
	run.brokers, run.port = cmp.Or(a.Brokers, run.brokers), a.Port
	run.set = slices.Concat(run.set, a.Set)
	run.topics = append(slices.DeleteFunc(slices.Clone(run.topics), func(topic string) bool {
		return slices.ContainsFunc(a.Topics, func(own string) bool {
			return topicName(own) == topicName(topic)
		})
	}), a.Topics...)
	return run
}

func topicName(flag string) string {
	name, _, _ := strings.Cut(flag, ":")
	return name
}

// lackOf names a flag of the request that the run does not have; it is empty if there is none.
func (a *attachRequest) lackOf(run *serveFlags) string {
	for _, topic := range a.Topics {
		if !slices.Contains(run.topics, topic) {
			return "--topic " + topic
		}
	}
	for _, property := range a.Set {
		if key, _, _ := strings.Cut(property, "="); !slices.Contains(run.set, property) {
			return "--set " + key
		}
	}
	if a.hasOtherSecurity(run) {
		return "the same --tls, --sasl, --user and --acl"
	}
	return ""
}

func (a *attachRequest) hasOtherSecurity(run *serveFlags) bool {
	options := a.Secured.options()
	return !options.IsZero() && !reflect.DeepEqual(options, run.secured.options())
}

// runControl is the control API of the run of lockstep test that this process belongs to; it is
// empty outside of one. LOCKSTEP_CONTROL alone is only a default for lockstep ctl.
func runControl() string {
	if os.Getenv("LOCKSTEP_SEED") == "" {
		return ""
	}
	return os.Getenv("LOCKSTEP_CONTROL")
}

func (o *serveFlags) attachRequest(f *pflag.FlagSet) (*attachRequest, error) {
	switch {
	case f.NArg() > 0:
		return nil, errors.New("serve takes no schedule under lockstep test, which draws the faults")
	case o.speed != speed(serve.Wall):
		return nil, fmt.Errorf("--time %s cannot be used under lockstep test, because brokers "+
			"and clients would disagree about timeouts", &o.speed)
	}
	a := &attachRequest{Port: o.port, Topics: o.topics, Set: o.properties(), Record: o.out != ""}
	a.Secured = o.secured
	if f.Changed("brokers") {
		a.Brokers = o.brokers
	}
	return a, nil
}

// serveAttached is lockstep serve under lockstep test.
func (p *program) serveAttached(control string, o *serveFlags, f *pflag.FlagSet) error {
	wanted, err := o.attachRequest(f)
	if err != nil {
		return err
	}
	body, err := json.Marshal(wanted)
	if err != nil {
		return err
	}
	response, err := http.Post(control+"/attach", "application/json", bytes.NewReader(body))
	if err == nil {
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			err = errors.New(response.Status)
		}
	}
	if err != nil {
		return fmt.Errorf("LOCKSTEP_SEED and LOCKSTEP_CONTROL are set, but %s is no run of "+
			"lockstep test: %w", control, err)
	}
	lines := json.NewDecoder(response.Body)
	first, err := readAttachment(lines)
	if err != nil {
		return err
	}
	first.Notice.PID = os.Getpid()
	_ = json.NewEncoder(p.out).Encode(first.Notice)
	defer context.AfterFunc(p.ctx, func() {
		if stopped, err := http.Post(first.Notice.Control+"/stop", "", nil); err == nil {
			stopped.Body.Close()
		}
	})()
	last, err := readAttachment(lines)
	if err != nil || o.out == "" {
		return err
	}
	return writeRecording(o.out, last.Recording)
}

func readAttachment(lines *json.Decoder) (a attachment, err error) {
	if err := lines.Decode(&a); err != nil {
		return a, fmt.Errorf("the run of lockstep test has ended: %w", err)
	}
	if a.Error != "" {
		return a, errors.New(a.Error)
	}
	return a, nil
}
