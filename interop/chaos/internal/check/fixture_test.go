package check

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/interop/chaos/internal/history"
	"github.com/lockstep/lockstep/interop/chaos/internal/segment"
)

const (
	abortKey = "\x00\x00\x00\x00"
	store    = 0 // in place of a node
)

// batch has one record, and is on all nodes that it lists.
type batch struct {
	topic, key string
	id         string
	offset     int64
	attributes int16
	nodes      []int32
}

// fixture is a small run with two nodes.
type fixture struct {
	events  []history.Event
	batches []*batch
	ends    map[string]int64
	tamper  func(file []byte) // changes the topic Plain on node 1
}

// validRun returns a run that passes.
func validRun() *fixture {
	f := &fixture{ends: map[string]int64{}, tamper: func([]byte) {}}
	f.produce(history.Plain, "", "", "p0", "p1")
	f.produce(history.Tiered, "", "", "remote", "local")
	f.produce(history.Compacted, "k", "", "old", "new")
	f.produce(history.Ledger, "", "good", "paid")
	f.produce(history.Copies, "p0", "good", "c0")
	f.produce(history.Copies, "p1", "good", "c1")
	f.add(history.Event{Kind: history.EndTxn, Txn: "good"})
	f.add(history.Event{Kind: history.Committed, Txn: "good"})
	f.write(history.Ledger, commitKey, "commit", segment.Control)
	f.write(history.Copies, commitKey, "commit-copies", segment.Control)
	f.produce(history.Compacted, "k", "bad", "undone")
	f.write(history.Compacted, abortKey, "abort", segment.Control)
	f.batch("old").nodes, f.batch("remote").nodes = nil, []int32{store}
	f.add(history.Event{Kind: history.Remote, Partition: first(history.Tiered), Offset: 1})
	for _, name := range []string{history.Live, history.Late, history.Final} {
		f.read(name, "", "p0", "p1", "remote", "local", "new", "paid", "c0", "c1")
	}
	for _, group := range history.Groups() {
		f.read("member", group, "p0", "p0", "p1")
		f.offset(group, 1, history.Commit, history.Stored, history.Query)
		f.offset(group, 2, history.Commit, history.Stored)
		f.offset(group, 1, history.Fetched)
	}
	for _, fault := range history.Faults() {
		f.add(history.Event{Kind: history.Fault, Text: fault})
	}
	return f
}

func first(topic string) history.Partition { return history.Partition{Topic: topic} }

func (f *fixture) add(e history.Event) { f.events = append(f.events, e) }

// forget removes the events of a kind whose ID, group or text is name.
func (f *fixture) forget(kind history.Kind, name string) {
	f.events = slices.DeleteFunc(f.events, func(e history.Event) bool {
		return e.Kind == kind && (e.ID == name || e.Group == name || e.Text == name)
	})
}

func (f *fixture) batch(id string) *batch {
	return f.batches[slices.IndexFunc(f.batches, func(b *batch) bool { return b.id == id })]
}

func (f *fixture) write(topic, key, id string, attributes int16) {
	f.batches = append(f.batches, &batch{topic, key, id, f.ends[topic], attributes, []int32{1, 2}})
	f.ends[topic]++
}

func (f *fixture) observe(id string, e history.Event) {
	b := f.batch(id)
	e.Partition, e.Offset, e.ID, e.Key = first(b.topic), b.offset, id, b.key
	e.Sum = history.Sum([]byte(b.key), nil, 0)
	f.add(e)
}

func (f *fixture) produce(topic, key, txn string, ids ...string) {
	for _, id := range ids {
		f.write(topic, key, id, 0)
		if txn != "" {
			f.batch(id).attributes = segment.Transactional
		}
		f.observe(id, history.Event{Kind: history.Send, Client: "producer", Txn: txn})
		f.observe(id, history.Event{Kind: history.Ack})
	}
}

func (f *fixture) read(client, group string, ids ...string) {
	for _, id := range ids {
		f.observe(id, history.Event{Kind: history.Read, Client: client, Group: group})
	}
}

func (f *fixture) offset(group string, to int64, kinds ...history.Kind) {
	for _, kind := range kinds {
		f.add(history.Event{Kind: kind, Group: group, Partition: first(history.Plain), Offset: to})
	}
}

// save writes the segments, and returns the arguments of Run.
func (f *fixture) save(t *testing.T) (string, []history.Event) {
	dir, files := t.TempDir(), map[string][]byte{}
	for _, b := range f.batches {
		for _, node := range b.nodes {
			path := filepath.Join(history.LogDir(dir, node), b.topic+"-0")
			if node == store {
				path = filepath.Join(history.StoreDir(dir), "kafka-tiered-storage", b.topic+"-0-id")
			}
			files[path] = append(files[path], b.encode()...)
		}
	}
	f.tamper(files[filepath.Join(history.LogDir(dir, 1), "plain-0")])
	for path, data := range files {
		if err := os.MkdirAll(path, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(path, "0.log"), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for topic, end := range f.ends {
		f.add(history.Event{
			Kind: history.End, Partition: first(topic), Offset: end, Nodes: []int32{1, 2},
		})
	}
	return dir, f.events
}

func (b *batch) encode() []byte {
	r := kmsg.Record{Key: []byte(b.key), Headers: []kmsg.Header{{Value: []byte(b.id)}}}
	r.Length = int32(len(r.AppendTo(nil)) - 1)
	records := r.AppendTo(nil)
	data := (&kmsg.RecordBatch{
		FirstOffset: b.offset, Length: int32(49 + len(records)), Magic: 2,
		Attributes: b.attributes, NumRecords: 1, Records: records,
	}).AppendTo(nil)
	crc := crc32.Checksum(data[segment.CRCEnd:], crc32.MakeTable(crc32.Castagnoli))
	binary.BigEndian.PutUint32(data[segment.CRCEnd-4:], crc)
	return data
}
