package schedule

import (
	"slices"
	"strings"
)

// shortened are the lines that have a value for each of their keys.
var shortened = []string{"cluster", "topic", "producer", "consumer", "group", "txn", "tiered"}

// telling are the keys that a short text has whatever their value: what people look for first.
var telling = []string{"brokers", "voters", "combined", "name", "partitions", "rf", "min.isr", "unclean", "acks"}

// Short is the schedule as text without the values that its lines have anyway. ParseSchedule makes
// the same schedule of it.
func (s *Schedule) Short() string {
	lines := strings.Split(s.String(), "\n")
	for i, line := range lines {
		verb, rest, _ := strings.Cut(line, " ")
		if !slices.Contains(shortened, verb) {
			continue
		}
		plain := strings.Fields(plainLine(verb))
		words := slices.DeleteFunc(strings.Fields(rest), func(word string) bool {
			key, _, _ := strings.Cut(word, "=")
			return slices.Contains(plain, word) && !slices.Contains(telling, key)
		})
		lines[i] = verb + " " + strings.Join(words, " ")
	}
	return strings.Join(lines, "\n")
}

// plainLine is what a line of that verb means of which nothing else is given.
func plainLine(verb string) string {
	plain := &Schedule{Options: Options{Cluster: DefaultCluster()}}
	if err := plain.parseLine(verb, nil); err != nil {
		panic(err) // every line may be empty
	}
	for line := range strings.Lines(plain.String()) {
		if rest, ok := strings.CutPrefix(line, verb+" "); ok {
			return rest
		}
	}
	return ""
}
