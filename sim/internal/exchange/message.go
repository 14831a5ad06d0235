// Package exchange decodes the messages of a run, and pairs each request with its response.
package exchange

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Message has the fields of a request or response that explain what a node does.
type Message struct {
	Part            // the fields that belong to no partition
	Parts           []*Part
	Groups          []string
	TransactionalID string
	Names           []string // of groups, members, topics without partitions, users, keys and so on

	key           int16
	correlationID int32
}

// Part is what a message says about one partition.
type Part struct {
	Partition string
	Fields    []string // as "offset=7"
	Error     string   // Kafka's name of the error code

	// ProducerID and Batch describe the batch of a Produce request. The id is -1 if it has none.
	ProducerID int64
	Batch      string
	// From and To are the offsets of the records that the part has or names. To is exclusive.
	From, To int64
	Diverges bool // the fetcher has to truncate

	isListed bool // in a list of partitions, such as an assignment
}

// Find returns the part of a partition, or nil. m may be nil.
func (m *Message) Find(partition string) *Part {
	if m == nil {
		return nil
	}
	if i := slices.IndexFunc(m.Parts, func(p *Part) bool { return p.Partition == partition }); i >= 0 {
		return m.Parts[i]
	}
	return nil
}

// decode returns nil for a frame that is no valid message.
func decode(frame []byte, isRequest bool, topics map[[16]byte]string) *Message {
	r := reader{message: &Message{}, topics: topics}
	frame = bytes.Clone(frame) // a decoder may write to it
	if isRequest {
		decoded, err := wire.DecodeRequest(frame)
		if err != nil {
			return nil
		}
		r.readRequest(decoded.(*wire.Request))
		return r.message
	}
	decoded, err := wire.DecodeResponse(frame)
	if err != nil {
		return nil
	}
	r.readResponse(decoded.(*wire.Response))
	return r.message
}

func (r *reader) readRequest(request *wire.Request) {
	m := r.message
	m.key, m.correlationID = request.Key, request.CorrelationID
	if request.Body != nil {
		r.read(reflect.ValueOf(request.Body).Elem(), "", &m.Part)
	}
	if add, ok := request.Body.(*kmsg.AddPartitionsToTxnRequest); ok && len(add.Transactions) > 0 {
		m.Fields = m.Fields[2:] // the producer id and epoch of earlier versions
	}
	if request.Produce == nil {
		return
	}
	m.Fields = append(m.Fields, fmt.Sprint("acks=", request.Produce.Acks))
	if id := request.Produce.TransactionalID; id != nil {
		m.TransactionalID = *id
	}
	for _, t := range request.Produce.Topics {
		for _, p := range t.Partitions {
			part := r.addPart(r.topicName(t.Topic, t.TopicID), p.Index)
			if p.Err == nil && p.Batch != nil && p.Batch.ProducerID() >= 0 {
				part.ProducerID, part.Batch = p.Batch.ProducerID(), DescribeBatch(p.Batch)
				part.Fields = append(part.Fields, part.Batch)
			}
		}
	}
}

func (r *reader) readResponse(response *wire.Response) {
	m := r.message
	m.key, m.correlationID = response.Key, response.CorrelationID
	r.read(reflect.ValueOf(response.Body).Elem(), "", &m.Part)
	fetch, ok := response.Body.(*kmsg.FetchResponse)
	if !ok {
		return
	}
	parts := m.Parts // in the order of the response
	for _, t := range fetch.Topics {
		for i := range t.Partitions {
			parts[0].readFetched(&t.Partitions[i])
			parts = parts[1:]
		}
	}
}

func (p *Part) readFetched(from *kmsg.FetchResponseTopicPartition) {
	if d := from.DivergingEpoch; d.EndOffset >= 0 {
		p.Diverges = true
		p.Fields = append(p.Fields, fmt.Sprintf("diverging-epoch=%d end-offset=%d", d.Epoch, d.EndOffset))
	}
	if from.LastStableOffset < from.HighWatermark {
		p.add("lso", from.LastStableOffset)
	}
	for _, a := range from.AbortedTransactions {
		p.Fields = append(p.Fields, fmt.Sprintf("aborted=%d@%d", a.ProducerID, a.FirstOffset))
	}
	const lengthAt, lengthEnd = 8, 12
	for rest := from.RecordBatches; len(rest) >= record.HeaderSize; {
		size := lengthEnd + int(binary.BigEndian.Uint32(rest[lengthAt:]))
		if size < record.HeaderSize || size > len(rest) {
			break
		}
		b := record.Batch(rest[:size])
		if p.To == 0 {
			p.From = b.BaseOffset()
		}
		p.To, rest = b.NextOffset(), rest[size:]
	}
	if p.To > 0 {
		p.Fields = append(p.Fields, "record-offsets="+span(p.From, p.To-1))
	}
}

// DescribeBatch returns the producer id, epoch and sequences of a batch; empty if it has none.
func DescribeBatch(b record.Batch) string {
	if len(b) < record.HeaderSize || b.ProducerID() < 0 {
		return ""
	}
	text := fmt.Sprintf("producer-id=%d producer-epoch=%d", b.ProducerID(), b.ProducerEpoch())
	switch {
	case b.IsControl():
		return text + " marker"
	case b.BaseSequence() < 0:
		return text
	}
	return text + " sequence=" + span(int64(b.BaseSequence()), int64(b.LastSequence()))
}

func span(first, last int64) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d..%d", first, last)
}

// text lists the message's own fields and those of a partition. If partition is empty, it lists
// the first few partitions. A response does not repeat a partition about which it says nothing.
func (m *Message) text(partition string, isRequest bool, names map[string]bool) string {
	const most = 4
	parts := slices.DeleteFunc(slices.Clone(m.Parts), func(p *Part) bool {
		return partition != "" && p.Partition != partition ||
			!isRequest && !p.isListed && len(p.words(nil)) == 0
	})
	words := m.Part.words(names)
	for _, p := range parts[:min(len(parts), most)] {
		if isRequest || partition == "" {
			words = append(words, p.Partition)
		}
		words = append(words, p.words(names)...)
	}
	if len(parts) > most {
		words = append(words, fmt.Sprintf("and %d more", len(parts)-most))
	}
	return strings.Join(words, " ")
}

// words returns the part's first fields. Those with one of the names, and the field after each of
// them, are never left out: a list of configs has the value there.
func (p *Part) words(names map[string]bool) (words []string) {
	const most = 10
	if p.Error != "" {
		return []string{p.Error} // the other fields of a response with an error mean nothing
	}
	for i, f := range p.Fields {
		if i < most || isNamed(f, names) || isNamed(p.Fields[i-1], names) {
			words = append(words, f)
		} else if words[len(words)-1] != ".." {
			words = append(words, "..")
		}
	}
	return words
}

// isNamed reports whether names has a field, or its value.
func isNamed(field string, names map[string]bool) bool {
	_, value, _ := strings.Cut(field, "=")
	return names[field] || names[value]
}
