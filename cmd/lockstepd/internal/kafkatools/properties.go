package kafkatools

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/kafka/nodeconfig"
)

// properties are the settings of a client, a line reader or a formatter. A getter returns its
// fallback for a wrong value, and records the first such value in err.
type properties struct {
	values map[string]string
	used   map[string]bool
	err    error
}

// readProperties reads a file, if one is named, and then KEY=VALUE pairs that override it.
func readProperties(file string, pairs ...string) (*properties, error) {
	p := &properties{values: map[string]string{}, used: map[string]bool{}}
	if file != "" {
		list, err := nodeconfig.Providers().File(file)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		p.setAll(list)
	}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		p.values[key] = value
	}
	return p, nil
}

func (p *properties) setAll(list []config.Property) {
	for _, property := range list {
		p.values[property.Key] = property.Value
	}
}

func (p *properties) keys() []string { return slices.Sorted(maps.Keys(p.values)) }

func (p *properties) list() (list []config.Property) {
	for _, key := range p.keys() {
		list = append(list, config.Property{Key: key, Value: p.values[key]})
	}
	return list
}

func (p *properties) has(key string) bool {
	_, found := p.values[key]
	return found
}

func (p *properties) fail(format string, args ...any) {
	p.err = cmp.Or(p.err, fmt.Errorf(format, args...))
}

// text keeps spaces, which may be a separator.
func (p *properties) text(key, fallback string) string {
	p.used[key] = true
	if !p.has(key) {
		return fallback
	}
	return p.values[key]
}

func (p *properties) word(key, fallback string) string {
	return strings.TrimSpace(p.text(key, fallback))
}

// oneOf returns one of the choices, which are in lower case. The first is the fallback.
func (p *properties) oneOf(key string, choices ...string) string {
	value := strings.ToLower(p.word(key, choices[0]))
	if !slices.Contains(choices, value) {
		p.fail("%s=%s is not one of %s", key, p.values[key], strings.Join(choices, ", "))
		return choices[0]
	}
	return value
}

// boolean is for a client's properties.
func (p *properties) boolean(key string, fallback bool) bool {
	return p.oneOf(key, strconv.FormatBool(fallback), strconv.FormatBool(!fallback)) == "true"
}

// isTrue is for a line reader or a formatter, which take any other word than "true" for false.
func (p *properties) isTrue(key string, fallback bool) bool {
	return strings.EqualFold(p.word(key, strconv.FormatBool(fallback)), "true")
}

func (p *properties) number(key string, fallback int) int {
	n, err := strconv.Atoi(p.word(key, strconv.Itoa(fallback)))
	if err != nil || n < 0 {
		p.fail("%s=%s is not a number of 0 or more", key, p.values[key])
		return fallback
	}
	return n
}

// size limits a number of bytes to the client library's maximum.
func (p *properties) size(key string, fallback int) int32 {
	return int32(min(p.number(key, fallback), 1<<30))
}

// milliseconds limits a time to the protocol's maximum, about 24 days.
func (p *properties) milliseconds(key string, fallback time.Duration) time.Duration {
	ms := min(p.number(key, int(fallback.Milliseconds())), 1<<31-1)
	return time.Duration(ms) * time.Millisecond
}

// builtIn returns the replacement for a Java class. The keys of known lack the package, which must
// be Kafka's. what is the flag or key that names the class.
func builtIn[T any](p *properties, what, class string, known map[string]T) T {
	name := class[strings.LastIndex(class, ".")+1:]
	isKafkas := strings.HasPrefix(class, "org.apache.kafka.") || strings.HasPrefix(class, "kafka.")
	replacement, found := known[name]
	if !found || !isKafkas && name != class {
		p.fail("%s: cannot load the Java class %q; only Kafka's %s can be used here",
			what, class, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
	}
	return replacement
}

// warnOfUnused names the keys that no getter has read, such as misspelled ones.
func (p *properties) warnOfUnused(stderr io.Writer) {
	for _, key := range p.keys() {
		if !p.used[key] {
			printf(stderr, "warning: the property %s has no effect\n", key)
		}
	}
}
