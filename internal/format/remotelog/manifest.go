package remotelog

import (
	"encoding/json"
	"fmt"
)

// manifest has the fields of the plugin's .rsm-manifest that a reader needs.
type manifest struct {
	Version    string
	ChunkIndex struct {
		Type                                            string
		OriginalChunkSize, OriginalFileSize             int32
		TransformedChunkSize, FinalTransformedChunkSize int32
	}
	SegmentIndexes struct {
		Offset, Timestamp, ProducerSnapshot, LeaderEpoch *extent
		Transaction                                      *extent // nil: none
	}
	Compression bool
	Encryption  *struct{}
}

// extent is the place of an index in the .indexes object.
type extent struct{ Position, Size uint32 }

// marshalManifest writes the fields of the plugin's manifest, in its order. The plugin rejects a
// field that it does not know, and requires "transaction" even if it is null.
func marshalManifest(s *Segment, x *Indexes, chunkSize int32) []byte {
	b := fmt.Appendf(nil, `{"version":"1","chunkIndex":{"type":"fixed","originalChunkSize":%d,`+
		`"originalFileSize":%d,"transformedChunkSize":%d,"finalTransformedChunkSize":%d},`,
		chunkSize, s.Size, chunkSize, finalChunkSize(s.Size, chunkSize))
	b = appendExtents(append(b, `"segmentIndexes":`...), x)
	b = append(b, `,"compression":false,"remoteLogSegmentMetadata":`...)
	return append(appendSegmentJSON(b, s), '}')
}

func finalChunkSize(fileSize, chunkSize int32) int32 {
	if fileSize == 0 {
		return 0
	}
	return (fileSize-1)%chunkSize + 1
}

func appendExtents(b []byte, x *Indexes) []byte {
	const place = `{"position":%d,"size":%d}`
	names := [...]string{"offset", "timestamp", "producerSnapshot", "leaderEpoch"}
	files, position := x.files(), 0
	b = append(b, '{')
	for i, name := range names {
		size := len(*files[i].content)
		b = fmt.Appendf(b, `"%s":`+place+`,`, name, position, size)
		position += size
	}
	if len(x.Transactions) == 0 {
		return append(b, `"transaction":null}`...)
	}
	return fmt.Appendf(b, `"transaction":`+place+`}`, position, len(x.Transactions))
}

// appendSegmentJSON describes the segment for operators. The plugin does not read this part.
func appendSegmentJSON(b []byte, s *Segment) []byte {
	p := s.Partition
	b = fmt.Appendf(b, `{"remoteLogSegmentId":{"topicIdPartition":{"topicId":"%s",`+
		`"topicPartition":{"topic":"%s","partition":%d}},"id":"%s"},`,
		FormatID(p.TopicID), escapeTopic(p.Topic), p.Index, FormatID(s.ID))
	b = fmt.Appendf(b, `"startOffset":%d,"endOffset":%d,"maxTimestampMs":%d,"brokerId":%d,`+
		`"eventTimestampMs":%d,"segmentLeaderEpochs":{`,
		s.Start, s.End, s.MaxTimestamp, s.Broker, s.EventTime)
	for i, e := range s.Epochs {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `"%d":%d`, e.Epoch, e.Start)
	}
	return fmt.Appendf(b, `},"txnIdxEmpty":%t}`, s.NoTxnIndex)
}

// parseManifest accepts only a manifest whose log object is the unchanged log file of this size.
func parseManifest(content []byte, size int32) (*manifest, error) {
	m := new(manifest)
	err := json.Unmarshal(content, m)
	// A later version may give a field another type, which Unmarshal skips and reports.
	if form := m.unsupportedForm(); form != "" {
		return nil, fmt.Errorf("%w: %s", ErrUnsupported, form)
	}
	c := &m.ChunkIndex
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w: the manifest is not valid: %w", ErrCorrupt, err)
	case m.Version == "" || c.Type == "":
		return nil, fmt.Errorf("%w: the manifest lacks version or chunkIndex.type", ErrCorrupt)
	case c.OriginalFileSize != size:
		return nil, fmt.Errorf("%w: originalFileSize is %d, the metadata has %d",
			ErrCorrupt, c.OriginalFileSize, size)
	case c.OriginalChunkSize <= 0 || c.TransformedChunkSize != c.OriginalChunkSize ||
		c.FinalTransformedChunkSize != finalChunkSize(size, c.OriginalChunkSize):
		return nil, fmt.Errorf("%w: %d bytes in chunks of %d are stored in chunks of %d and %d",
			ErrCorrupt, size, c.OriginalChunkSize, c.TransformedChunkSize, c.FinalTransformedChunkSize)
	}
	return m, nil
}

// unsupportedForm names the form that Lockstep does not read, or returns "".
func (m *manifest) unsupportedForm() string {
	switch {
	case m.Version != "" && m.Version != "1":
		return fmt.Sprintf("manifest version %.32q; only version 1 is supported", m.Version)
	case m.Compression && m.Encryption != nil:
		return "compression and encryption (rsm.config.compression.enabled, encryption.enabled)"
	case m.Compression:
		return "compression (rsm.config.compression.enabled)"
	case m.Encryption != nil:
		return "encryption (rsm.config.encryption.enabled)"
	case m.ChunkIndex.Type != "" && m.ChunkIndex.Type != "fixed":
		return fmt.Sprintf(`chunk index of type %.32q; only "fixed" is supported`, m.ChunkIndex.Type)
	}
	return ""
}

// split cuts the .indexes object into its files, which refer to joined. The files must cover the
// object, so that a manifest cannot hide a transaction index.
func (m *manifest) split(joined []byte) (Indexes, error) {
	var x Indexes
	i := &m.SegmentIndexes
	extents := [indexCount]*extent{
		i.Offset, i.Timestamp, i.ProducerSnapshot, i.LeaderEpoch, i.Transaction,
	}
	var position uint64
	for n, f := range x.files() {
		e := extents[n]
		if e == nil && f.content == &x.Transactions {
			continue
		}
		if e == nil {
			return Indexes{}, fmt.Errorf("%w: the manifest lacks the %s", ErrCorrupt, f.name)
		}
		end := position + uint64(e.Size)
		if uint64(e.Position) != position || end > uint64(len(joined)) {
			return Indexes{}, fmt.Errorf("%w: the %s has %d bytes at %d, want position %d in %d bytes",
				ErrCorrupt, f.name, e.Size, e.Position, position, len(joined))
		}
		*f.content, position = joined[position:end:end], end
	}
	if position != uint64(len(joined)) {
		return Indexes{}, fmt.Errorf("%w: the object has %d bytes, the manifest lists %d",
			ErrCorrupt, len(joined), position)
	}
	return x, nil
}
