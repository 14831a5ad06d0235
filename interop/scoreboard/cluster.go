package scoreboard

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"time"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

const topic = "orders"

// Cluster is what clients face: lockstep serve, or Apache Kafka.
type Cluster interface {
	Brokers() string // for bootstrap.servers
	Strike(ctx context.Context, f Fault) error
	// Ailment says what keeps the cluster from being healthy; empty: nothing.
	Ailment(ctx context.Context) (string, error)
	// Stop ends the cluster, which leaves its recording if it has one.
	Stop(ctx context.Context) error
}

// served is a lockstep serve, whose time is the clock's on the wall.
type served struct {
	process *exec.Cmd
	brokers string
	control string
}

// serve starts a cluster that writes its recording to a file at the end.
func serve(ctx context.Context, lockstep, recording string, seed uint64) (*served, error) {
	cmd := harness.Command(ctx, lockstep, "serve", "--port=0", fmt.Sprintf("--seed=%d", seed),
		fmt.Sprintf("--topic=%s:%d", topic, partitions), "--record="+recording)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	var notice struct{ Brokers, Control string }
	if err := json.NewDecoder(out).Decode(&notice); err != nil {
		return nil, errors.Join(err, cmd.Wait())
	}
	return &served{cmd, notice.Brokers, notice.Control}, nil
}

// Brokers implements Cluster.
func (c *served) Brokers() string { return c.brokers }

// Strike implements Cluster. A fault that finds nothing to strike, such as a node that is down
// already, is left out.
func (c *served) Strike(ctx context.Context, f Fault) error {
	err := c.ask(ctx, "POST", "/faults", map[string]any{
		"kind": f.Kind, "target": f.Target, "peer": f.Peer, "size": f.Size, "for": f.For.String(),
	}, nil)
	if errors.Is(err, errNoEffect) {
		return nil
	}
	return err
}

// Ailment implements Cluster.
func (c *served) Ailment(ctx context.Context) (string, error) {
	var state struct {
		Wrong  string
		Faults []struct{ Label string }
	}
	err := c.ask(ctx, "GET", "/state", nil, &state)
	if len(state.Faults) > 0 {
		return state.Faults[0].Label + " lasts", err
	}
	return state.Wrong, err
}

// Stop implements Cluster.
func (c *served) Stop(ctx context.Context) error {
	return errors.Join(c.ask(ctx, "POST", "/stop", nil, nil), c.process.Wait())
}

// errNoEffect is the control API's word for a fault that changes nothing.
var errNoEffect = errors.New("nothing changed")

// ask sends a request to the control API, and reads the answer if it is wanted.
func (c *served) ask(ctx context.Context, method, path string, body, answer any) error {
	var text io.Reader
	if body != nil {
		b, err := json.Marshal(body)
		if err != nil {
			return err
		}
		text = bytes.NewReader(b)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.control+path, text)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode == http.StatusConflict:
		return errNoEffect
	case resp.StatusCode != http.StatusOK:
		why, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("%s %s: %s", method, path, why)
	case answer == nil:
		_, err := io.Copy(io.Discard, resp.Body)
		return err
	}
	return json.NewDecoder(resp.Body).Decode(answer)
}

// awaitHealthy returns when nothing ails the cluster.
func awaitHealthy(ctx context.Context, c Cluster) error {
	for {
		ailment, err := c.Ailment(ctx)
		if err == nil && ailment == "" {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the cluster does not recover: %s: %w", ailment, errors.Join(err, ctx.Err()))
		case <-time.After(100 * time.Millisecond):
		}
	}
}
