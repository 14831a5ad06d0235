// Package history is the record of a run: all that the clients sent and received, and each fault.
// The file has one JSON object a line, in the order in which the events happened.
package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const fileName = "history.jsonl"

// Kind is the type of an event.
type Kind string

// The kinds of event. A request is recorded before it is sent, and a response after it arrived.
const (
	Send      Kind = "send"      // Client produces the record ID, in Txn if that is set
	Ack       Kind = "ack"       // the record ID was acknowledged at Offset
	Read      Kind = "read"      // Client, a member of Group if that is set, consumed a record
	EndTxn    Kind = "end-txn"   // a producer requests the commit of Txn
	Committed Kind = "committed" // the commit of Txn was acknowledged
	Commit    Kind = "commit"    // Group requests the commit of Offset
	Stored    Kind = "stored"    // the commit of Offset was acknowledged
	Query     Kind = "query"     // the run requests the committed offsets of groups
	Fetched   Kind = "fetched"   // the last Query returned Offset for Group, or -1
	End       Kind = "end"       // Offset is the final high watermark, and Nodes are the replicas
	Remote    Kind = "remote"    // the leader's local log starts at Offset
	Fault     Kind = "fault"     // the fault Text had an effect on Nodes
	Crash     Kind = "crash"     // a node exited by itself
	Stall     Kind = "stall"     // the cluster or a client did not recover in time
	Fatal     Kind = "fatal"     // a client got an error that no fault explains
	Note      Kind = "note"      // for diagnosis only
)

// Event is one line of the history. Its Kind determines the fields that are set.
type Event struct {
	Time time.Time
	Kind Kind
	Partition
	Offset int64   `json:",omitempty"`
	ID     string  `json:",omitempty"` // unique in the run; the record's only header
	Key    string  `json:",omitempty"`
	Sum    uint32  `json:",omitempty"` // see Sum
	Client string  `json:",omitempty"`
	Group  string  `json:",omitempty"`
	Txn    string  `json:",omitempty"`
	Nodes  []int32 `json:",omitempty"`
	Text   string  `json:",omitempty"`
}

// Writer appends to a history. It is safe for concurrent use.
type Writer struct {
	mu     sync.Mutex
	file   *os.File
	buffer *bufio.Writer
	err    error
}

// Create starts the history in the directory of a run.
func Create(dir string) (*Writer, error) {
	file, err := os.Create(filepath.Join(dir, fileName))
	if err != nil {
		return nil, err
	}
	return &Writer{file: file, buffer: bufio.NewWriter(file)}, nil
}

// Add appends an event with the current time. Close returns the first error.
func (w *Writer) Add(e Event) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		e.Time = time.Now()
		w.err = json.NewEncoder(w.buffer).Encode(e)
	}
}

// Addf appends an event that has only a text.
func (w *Writer) Addf(kind Kind, format string, args ...any) {
	w.Add(Event{Kind: kind, Text: fmt.Sprintf(format, args...)})
}

// Close completes the file.
func (w *Writer) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return errors.Join(w.err, w.buffer.Flush(), w.file.Close())
}

// Load reads the history in the directory of a run.
func Load(dir string) ([]Event, error) {
	file, err := os.Open(filepath.Join(dir, fileName))
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var events []Event
	for decoder := json.NewDecoder(bufio.NewReader(file)); decoder.More(); {
		var e Event
		if err := decoder.Decode(&e); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", file.Name(), len(events)+1, err)
		}
		events = append(events, e)
	}
	return events, nil
}
