package metrics

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/internal/base/safetext"
	dto "github.com/prometheus/client_model/go"
)

const (
	maxLabelBytes = 255 // of a value; a topic name has at most 249
	hashBytes     = 16  // enough that no client can find two names with one hash
)

// hashSuffix matches the end of a value that labelValue has rewritten.
var hashSuffix = regexp.MustCompile(`^~[0-9a-f]{32}$`)

// labels are those of a series, sorted by name.
type labels = []*dto.LabelPair

func (w *writer) label(name, value string) labels { return labels{w.pair(name, value)} }

func (w *writer) partitionLabels(id event.Partition) labels {
	return labels{w.pair("partition", strconv.Itoa(int(id.Index))), w.pair("topic", id.Topic)}
}

// groupLabels needs a name that sorts before "partition".
func (w *writer) groupLabels(name, group string, id event.Partition) labels {
	partition := w.pair("partition", strconv.Itoa(int(id.Index)))
	return labels{w.pair(name, group), partition, w.pair("topic", id.Topic)}
}

// pair makes every label of this package, so that no value bypasses labelValue.
func (w *writer) pair(name, value string) *dto.LabelPair {
	key := [2]string{name, value}
	p := w.pairs[key]
	if p == nil {
		p = &dto.LabelPair{Name: new(name), Value: new(labelValue(value))}
		w.pairs[key] = p
	}
	return p
}

// labelValue returns a name as a label value: valid UTF-8 of at most maxLabelBytes, without
// control characters other than the line feed, which the exposition format escapes. A name that
// is not of that form is escaped and shortened, and ends with its hash.
//
// Different names get different values. A name that already ends like a hash is rewritten too,
// or a client could choose the value of another group as its name.
func labelValue(name string) string {
	const suffixBytes = 1 + 2*hashBytes
	if len(name) <= maxLabelBytes && !hashSuffix.MatchString(name[max(len(name)-suffixBytes, 0):]) {
		if line := strings.ReplaceAll(name, "\n", " "); safetext.Line(line) == line {
			return name
		}
	}
	sum := sha256.Sum256([]byte(name))
	text := safetext.Line(name[:min(len(name), maxLabelBytes)])
	text = strings.ToValidUTF8(text[:min(len(text), maxLabelBytes-suffixBytes)], "")
	return text + "~" + hex.EncodeToString(sum[:hashBytes])
}
