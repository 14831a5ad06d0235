package oracle

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Decoder decodes metadata records, each distinct one only once: every node and every snapshot
// repeats them.
type Decoder map[string]*entry

func (d Decoder) decode(value []byte) (*entry, error) {
	if e := d[string(value)]; e != nil {
		return e, nil
	}
	e, err := decode(value)
	if err == nil {
		d[string(value)] = e
	}
	return e, err
}

// Metadata is a replay of the KRaft metadata log: the current fields of each broker, topic,
// partition, configuration and so on.
type Metadata struct {
	// Changes counts the applied records other than no-ops.
	Changes int

	decoder       Decoder
	objects       map[string]*entry
	inTransaction bool
	pending       []*entry // of that transaction
}

// NewMetadata returns the metadata before the first record.
func NewMetadata(d Decoder) *Metadata { return &Metadata{decoder: d, objects: map[string]*entry{}} }

// Apply replays a batch of the log or of a snapshot.
func (m *Metadata) Apply(b Batch) error {
	if b.IsControl() {
		return nil
	}
	records, err := b.Records()
	if err != nil {
		return err
	}
	for _, r := range records {
		e, err := m.decoder.decode(r.Value)
		if err == nil {
			err = m.replay(e)
		}
		if err != nil {
			return fmt.Errorf("record %d: %w", r.Offset, err)
		}
	}
	return nil
}

// replay holds the records of a metadata transaction back until it ends (KIP-868).
func (m *Metadata) replay(e *entry) error {
	switch {
	case e.effect == nothing:
	case e.effect == beginsTransaction, e.effect == abortsTransaction:
		m.inTransaction, m.pending = e.effect == beginsTransaction, nil
	case e.effect == endsTransaction:
		pending := m.pending
		m.inTransaction, m.pending = false, nil
		for _, e := range pending {
			if err := m.apply(e); err != nil {
				return err
			}
		}
	case m.inTransaction:
		m.pending = append(m.pending, e)
	default:
		return m.apply(e)
	}
	return nil
}

func (m *Metadata) apply(e *entry) error {
	m.Changes++
	switch old := m.objects[e.id]; {
	case e.effect == clearsELR:
		m.clearELR(e.get("topic name"))
	case e.effect == removes && e.object == "topic" && old != nil:
		m.removeTopic(old)
	case e.effect == removes, e.effect == creates && isRemoval(e):
		delete(m.objects, e.id)
	case e.effect == creates:
		m.objects[e.id] = e
	case old == nil:
		return fmt.Errorf("it changes %s, which does not exist", e.id)
	case e.effect == changesPartition:
		m.objects[e.id] = changePartition(old, e)
	default:
		m.objects[e.id] = changeBroker(old, e)
	}
	return nil
}

// isRemoval reports whether a record that sets a value removes it instead. kraft.version belongs
// to the quorum, and is never part of the image.
func isRemoval(e *entry) bool {
	switch e.object {
	case "config":
		return e.get("value") == null
	case "feature":
		return e.get("level") == "0" || e.get("name") == `"kraft.version"`
	case "quota":
		return e.get("remove") != "0"
	}
	return false
}

// removeTopic also removes the topic's partitions and configuration.
func (m *Metadata) removeTopic(topic *entry) {
	const topicResource = "2"
	maps.DeleteFunc(m.objects, func(_ string, e *entry) bool { // order: independent deletions
		if e.object == "config" {
			return e.get("resource type") == topicResource && e.get("resource") == topic.get("name")
		}
		return e == topic || e.object == "partition" && e.get("topic id") == topic.get("topic id")
	})
}

// clearELR empties the ELRs of a topic, or of all topics if the name is empty (KIP-966).
func (m *Metadata) clearELR(name string) {
	for id, p := range m.objects { // order: independent replacements
		if p.object != "partition" || p.get("ELR") == empty && p.get("last known ELR") == empty {
			continue
		}
		if topic := m.objects["topic "+p.get("topic id")]; name == `""` || topic.get("name") == name {
			p = p.clone()
			p.set("ELR", empty)
			p.set("last known ELR", empty)
			p.increment("partition epoch")
			m.objects[id] = p
		}
	}
}

// changePartition bumps the partition epoch, and the leader epoch if the record names a leader.
func changePartition(old, change *entry) *entry {
	p := old.clone()
	for i, f := range change.fields {
		if f.tag >= 0 && change.values[i] != f.absent {
			p.set(f.name, change.values[i])
		}
	}
	p.increment("partition epoch")
	if change.get("leader") != "-2" {
		p.increment("leader epoch")
	}
	normalize(p)
	return p
}

func changeBroker(old, change *entry) *entry {
	b := old.clone()
	switch change.effect {
	case fencesBroker:
		b.set("fenced", "1")
	case unfencesBroker:
		b.set("fenced", "0")
	}
	for i, f := range change.fields {
		switch value := change.values[i]; {
		case f.tag < 0, value == f.absent:
		case f.name == "fenced" && value == "-1":
			b.set(f.name, "0")
		default:
			b.set(f.name, value)
		}
	}
	return b
}

func (e *entry) increment(name string) {
	n, _ := strconv.Atoi(e.get(name)) // the decoder wrote it
	e.set(name, strconv.Itoa(n+1))
}

// normalize gives the same text to values that mean the same. Before KIP-858 a partition had no
// directories, which stands for the zero id for each replica.
func normalize(e *entry) {
	replace := func(name, old, value string) {
		if e.get(name) == old {
			e.set(name, value)
		}
	}
	switch e.object {
	case "broker":
		replace("rack", `""`, null)
	case "partition":
		replace("ELR", null, empty)
		replace("last known ELR", null, empty)
		if strings.Trim(e.get("directories"), "[0 ]") == "" {
			e.set("directories", empty)
		}
	}
}

// Check compares the replay with the values of the records that recreate an image. It returns the
// first difference.
func (m *Metadata) Check(records [][]byte) error {
	seen := make([]string, 0, len(records))
	for _, value := range records {
		got, err := m.decoder.decode(value)
		if err != nil {
			return fmt.Errorf("has an invalid record: %w", err)
		}
		if err := m.compare(got); err != nil {
			return err
		}
		seen = append(seen, got.id)
	}
	if len(seen) == len(m.objects) {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(m.objects)) {
		if !slices.Contains(seen, id) {
			return fmt.Errorf("lacks %s", m.describe(m.objects[id]))
		}
	}
	return fmt.Errorf("has %d records for %d objects", len(seen), len(m.objects))
}

func (m *Metadata) compare(got *entry) error {
	want := m.objects[got.id]
	if want == got {
		return nil
	}
	if want == nil || got.schema != want.schema {
		return fmt.Errorf("has %s, which the log does not have", m.describe(got))
	}
	for i, f := range want.fields {
		if got.values[i] != want.values[i] {
			return fmt.Errorf("has %s where the log has %s for the field %q of %s",
				got.values[i], want.values[i], f.name, m.describe(want))
		}
	}
	m.objects[got.id] = got // equal, and the next comparison is one of pointers
	return nil
}

// describe names an object for a person.
func (m *Metadata) describe(e *entry) string {
	if e.object == "partition" {
		if topic := m.objects["topic "+e.get("topic id")]; topic != nil {
			return "partition " + strings.Trim(topic.get("name"), `"`) + "-" + e.get("index")
		}
	}
	return e.id
}
