package lesson

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/sim/schedule"
)

// numbered is a client or broker with a number, as "producer 2".
var numbered = regexp.MustCompile(`^(producer|consumer|member|broker)(?: ([1-9]))?$`)

// synonyms are the other words that lessons may use for clients and for parts of the web UI.
var synonyms = strings.NewReplacer("writer", "producer", "reader", "consumer", "tape", "timeline")

// parseOf reads what a fact is about: the first producer, consumer or partition if it does not say.
func (k *kind) parseOf(text string, s *schedule.Schedule) (string, error) {
	if text == "" && k.of != "broker" {
		return k.plain(s), nil
	}
	o := &s.Options
	if k.of == "topic" {
		for _, t := range o.Topics {
			for i := range t.Partitions {
				if name := t.Name + "-" + strconv.Itoa(i); name == text {
					return name, nil
				}
			}
		}
		return "", fmt.Errorf("no partition %q", text)
	}
	if text == "" {
		return "", fmt.Errorf("%s needs a broker, as in %s of broker 1", k.name, k.name)
	}
	m := numbered.FindStringSubmatch(synonyms.Replace(text))
	if m == nil || !k.isAbout(m[1]) {
		return "", fmt.Errorf("%s is not a fact of %q", k.name, text)
	}
	number := max(int(text[len(text)-1]-'0'), 1)
	if m[2] == "" {
		number = 1
	}
	if number > countOf(m[1], o) {
		return "", fmt.Errorf("there is no %s %d", m[1], number)
	}
	return m[1] + " " + strconv.Itoa(number), nil
}

func (k *kind) isAbout(who string) bool {
	return who == k.of || k.of == "client" && (who == "producer" || who == "consumer")
}

// plain is what a fact is about if it does not say.
func (k *kind) plain(s *schedule.Schedule) string {
	switch {
	case k.of == "topic" && len(s.Options.Topics) > 0:
		return s.Options.Topics[0].Name + "-0"
	case k.of == "client":
		return "producer 1"
	case k.of == "producer" || k.of == "consumer" || k.of == "member":
		return k.of + " 1"
	}
	return ""
}

// whom lists all that a fact of the kind can be about; one empty text if it names nothing.
func (k *kind) whom(s *schedule.Schedule) (all []string) {
	if k.of == "" {
		return []string{""}
	}
	for _, who := range []string{"producer", "consumer", "member", "broker"} {
		for i := range countOf(who, &s.Options) {
			if k.isAbout(who) {
				all = append(all, fmt.Sprintf("%s %d", who, i+1))
			}
		}
	}
	return all
}

// countOf is how many producers, consumers, group members or brokers there are.
func countOf(who string, o *schedule.Options) (n int) {
	switch who {
	case "producer":
		return len(o.Producers)
	case "consumer":
		return len(o.Consumers)
	case "member":
		for _, g := range o.Groups {
			n += g.Members
		}
		return n
	}
	return o.Cluster.Brokers
}
