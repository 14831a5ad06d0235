package scoreboard

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
)

// Result is what came of a client, with some settings, in an outage.
type Result struct {
	Client    string
	Version   string
	Settings  string
	Seed      uint64
	Verdict   Verdict
	Recording string `json:",omitempty"` // beside the results; kept if there is something to see in it
	Failed    string `json:",omitempty"` // why there is no verdict
}

// key says which results are of the same thing.
func (r Result) key() [4]any { return [4]any{r.Client, r.Version, r.Settings, r.Seed} }

// results are a file with a line of JSON for each result, so that a run can go on where it was ended.
type results struct {
	mu   sync.Mutex
	file *os.File
	all  []Result
}

func openResults(dir string) (*results, error) {
	name := filepath.Join(dir, "results.ndjson")
	all, err := readResults(name)
	if err != nil {
		return nil, err
	}
	file, err := os.OpenFile(name, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	_, err = file.WriteString("\n") // the last line may have been cut off
	return &results{file: file, all: all}, err
}

// readResults reads what runs have left so far, and judges it anew. A line that was cut off is no result.
func readResults(name string) (all []Result, err error) {
	file, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	seen := map[[4]any]bool{}
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<24)
	for lines.Scan() {
		var r Result
		if json.Unmarshal(lines.Bytes(), &r) != nil || r.Failed != "" || seen[r.key()] {
			continue // two that ran at a time may have done the same
		}
		seen[r.key()] = true
		text, err := os.ReadFile(filepath.Join(filepath.Dir(name), r.file()+".json"))
		if err != nil {
			return nil, err
		}
		var h History
		if err := json.Unmarshal(text, &h); err != nil {
			return nil, err
		}
		r.Verdict = Judge(h)
		all = append(all, r)
	}
	return all, lines.Err()
}

func (r *results) has(one Result) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.ContainsFunc(r.all, func(a Result) bool { return a.key() == one.key() })
}

func (r *results) add(one Result) error {
	line, err := json.Marshal(one)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.all = append(r.all, one)
	_, err = r.file.Write(append(line, '\n'))
	return err
}

// String is a line about a run.
func (r Result) String() string {
	v := &r.Verdict
	text := fmt.Sprintf("%-10s %-8s outage %-3d %4d sent, %4d acknowledged, %3d failed, %3d without response; %d lost, %d duplicated, %d reordered, %d skipped; stalls %.1f and %.1f s",
		r.Client, r.Settings, r.Seed, v.Sent, v.Acked, v.Failed, v.Unanswered,
		len(v.Lost), len(v.Doubled), len(v.Reordered), len(v.Skipped), v.WriteStall.Seconds(), v.ReadStall.Seconds())
	for _, why := range []string{v.Trouble, r.Failed} {
		if why != "" {
			text += ": " + why
		}
	}
	return text
}
