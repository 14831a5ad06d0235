// Package settings draws values for the broker's configuration keys and for the core's thresholds.
// Each key and each threshold has its own random stream, so a new one changes only the seeds that
// get it. The tables are keys.txt and thresholds.txt.
package settings

import (
	_ "embed"
	"fmt"
	"iter"
	"path"
	"strings"
	"sync"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/scheduler/virtual"
)

//go:embed keys.txt
var keysText string

// Row says how seeds draw the keys that match its pattern.
type Row struct {
	Pattern string
	Use     string // Drawn, Elsewhere or Never
	oneIn   int
	need    string
	values  []string
}

// The first words of the sections of keys.txt.
const (
	Drawn     = "drawn"
	Elsewhere = "elsewhere:"
	Never     = "never:"
)

// Rows returns the lines of keys.txt, and last the row for all other keys.
var Rows = sync.OnceValue(func() (rows []Row) {
	var section Row
	for line, words := range linesOf(keysText) {
		switch {
		case !strings.HasPrefix(line, " "):
			section = parseSection(line, words)
		case section.Use == Drawn:
			section.Pattern, section.values = words[0], words[1:]
			rows = append(rows, section)
		default:
			for _, section.Pattern = range words {
				rows = append(rows, section)
			}
		}
	}
	return append(rows, Row{Pattern: "*", Use: Drawn, oneIn: 20, need: "anything"})
})

func parseSection(line string, words []string) (r Row) {
	r.Use = words[0]
	if hasReason := len(words) > 1; hasReason && (r.Use == Elsewhere || r.Use == Never) {
		return r
	}
	if _, err := fmt.Sscanf(line, Drawn+" 1/%d %s", &r.oneIn, &r.need); err != nil {
		panic(fmt.Sprintf("keys.txt: %q begins no section: %v", line, err))
	}
	return r
}

// linesOf yields each line with its words, except empty lines and comments.
func linesOf(text string) iter.Seq2[string, []string] {
	return func(yield func(string, []string) bool) {
		for line := range strings.Lines(text) {
			words := strings.Fields(line)
			if len(words) > 0 && words[0][0] != '#' && !yield(line, words) {
				return
			}
		}
	}
}

// RowOf returns the first row that matches a key.
func RowOf(key string) Row {
	for _, r := range Rows() {
		if ok, _ := path.Match(r.Pattern, key); ok {
			return r
		}
	}
	panic("no row matches " + key)
}

// HasEffect reports whether the broker uses a key's value.
func HasEffect(k *config.Key) bool { return !k.Inert && k.Doc != "" }

// drawable has a row with values for each broker key that the table draws.
var drawable = sync.OnceValue(func() (rows []Row) {
	for i := range config.BrokerKeys {
		k := &config.BrokerKeys[i]
		r := RowOf(k.Name)
		if r.Pattern = k.Name; len(r.values) == 0 {
			r.values = valuesByType(k)
		}
		if HasEffect(k) && r.Use == Drawn && len(r.values) > 0 {
			rows = append(rows, r)
		}
	}
	return rows
})

// IsIncidental reports whether Keys may return a broker key whose value changes no promise. That
// excludes the limits that only the sweep tolerates, the verification of transactions, and fsyncs.
func IsIncidental(key string) bool {
	r := RowOf(key)
	return config.FindBroker(key) != nil && r.Use == Drawn && r.need != "only-sweep" &&
		r.need != "newest-transactions" && !strings.HasPrefix(key, "log.flush.")
}

// Keys yields the broker keys that a seed sets, with their values. has says which of the needs in
// keys.txt the seed meets.
func Keys(seed uint64, has map[string]bool) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, row := range drawable() {
			isMet, ok := has[row.need]
			if !ok {
				panic("keys.txt: unknown need " + row.need)
			}
			r := virtual.Rand(seed, "setting/"+row.Pattern)
			if isMet && r.IntN(row.oneIn) == 0 && !yield(row.Pattern, row.values[r.IntN(len(row.values))]) {
				return
			}
		}
	}
}
