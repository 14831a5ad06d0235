package config

import (
	"fmt"
	"slices"
	"strings"
)

// isForeign reports whether a key is one that neither Kafka nor Lockstep has, such as a plugin's or
// a vendor's. Kafka ignores those, so many operators' files have them. A near miss of a known key
// is not foreign: it is a mistake.
func isForeign(key string) bool {
	return !IsKnown(key) && nearest(key) == ""
}

// IsKnown reports whether a key is one that Kafka has, or had.
func IsKnown(key string) bool {
	return FindBroker(key) != nil || isInert(key) || FindTopic(key) != nil || isZooKeepers(key)
}

// HasSettings reports whether a broker has at least one of the keys, or nearly.
func HasSettings(props []Property) bool {
	return slices.ContainsFunc(props, func(p Property) bool { return !isForeign(p.Key) })
}

func isInert(key string) bool {
	return slices.Contains(inertKeys, key) || strings.HasPrefix(key, "listener.name.")
}

func isZooKeepers(key string) bool {
	return slices.Contains(zookeeperKeys, key) || strings.HasPrefix(key, "zookeeper.")
}

// namedAtMost is how many foreign keys a warning names.
const namedAtMost = 5

// foreignWarning is the one warning for all foreign keys.
func foreignWarning(props []Property) string {
	var names []string
	for _, p := range props {
		name := p.Origin
		if looksLikeKey(p.Key) {
			name = fmt.Sprintf("%.80q (%s)", p.Key, p.Origin)
		}
		if len(names) < namedAtMost {
			names = append(names, name)
		}
	}
	if more := len(props) - len(names); more > 0 {
		names = append(names, fmt.Sprintf("and %d more", more))
	}
	return "unknown keys have no effect: " + strings.Join(names, ", ")
}

// didYouMean names the known key nearest to an unknown one.
func didYouMean(key string) string {
	if best := nearest(key); best != "" {
		return fmt.Sprintf("; did you mean %q?", best)
	}
	return ""
}

// nearest is the known key that an unknown one was probably meant to be, or empty.
func nearest(key string) string {
	if isPluginKey(key) {
		return "" // see misspelledPluginKeys
	}
	best, bestDistance := "", 0
	consider := func(name string) {
		d, near := missed(key, name)
		if near && (best == "" || d < bestDistance) {
			best, bestDistance = name, d
		}
	}
	for i := range BrokerKeys {
		if !isPluginKey(BrokerKeys[i].Name) {
			consider(BrokerKeys[i].Name)
		}
	}
	for _, name := range inertKeys {
		consider(name)
	}
	return best
}

// missed says by how many letters a key misses a known one, and whether it is a near miss: a few wrong letters, or a word that is
// missing at one end. A vendor's long key may share many letters with one of Kafka's, so its first word must be nearly the same.
func missed(key, known string) (distance int, near bool) {
	distance = editDistance(key, known)
	if isPart(key, known) {
		return distance, true
	}
	first, _, _ := strings.Cut(key, ".")
	knownFirst, _, _ := strings.Cut(known, ".")
	return distance, distance <= max(2, len(key)/6) && editDistance(first, knownFirst) <= 2
}

// isPart reports whether a key of two words or more is the beginning or the end of a known one.
func isPart(key, known string) bool {
	return strings.Contains(key, ".") && (strings.HasPrefix(known, key+".") || strings.HasSuffix(known, "."+key))
}

// editDistance is Levenshtein's.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(cost, diagonal+1, row[j]+1)
		}
	}
	return row[len(b)]
}

// Meant is the known broker key that an unknown one was probably meant to be; empty if there is none, or the key is known.
func Meant(key string) string {
	if IsKnown(key) {
		return ""
	}
	return nearest(key)
}
