package api

import "github.com/twmb/franz-go/pkg/kmsg"

// A few bytes of a request can name much state: all offsets of a group, all producers of a partition.
// So the server merges repeated elements before the handler runs (descriptor.mergeRepeats), and the
// response has each element once.

// merging is descriptor.mergeRepeats for a typed request.
func merging[Q kmsg.Request](f func(Q)) func(kmsg.Request) {
	return func(req kmsg.Request) { f(req.(Q)) }
}

// mergeBy keeps the first element of each key, in place. If merge is not nil, it gets the kept element
// with each of its repeats. A nil slice stays nil, and no other slice becomes nil.
func mergeBy[E any, K comparable](all []E, key func(*E) K, merge func(kept, repeat *E)) []E {
	if len(all) < 2 {
		return all
	}
	kept, at := all[:0], map[K]int{}
	for i := range all {
		k := key(&all[i])
		if first, isRepeat := at[k]; !isRepeat {
			at[k], kept = len(kept), append(kept, all[i])
		} else if merge != nil {
			merge(&kept[first], &all[i])
		}
	}
	return kept
}

// mergeNested merges the elements of each key and joins their nested arrays.
func mergeNested[E, N any, K comparable](all []E, key func(*E) K, nested func(*E) *[]N) []E {
	return mergeBy(all, key, func(kept, repeat *E) {
		*nested(kept) = append(*nested(kept), *nested(repeat)...)
	})
}

// mergeGroups is mergeNested for groups, in which a null array of topics means all topics. A group
// that is named both ways stays twice: "all" omits the named partitions that have no offset.
func mergeGroups[G, T any](groups []G, id func(*G) string, topics func(*G) *[]T) []G {
	type key struct {
		id    string
		isAll bool
	}
	return mergeNested(groups, func(g *G) key { return key{id(g), *topics(g) == nil} }, topics)
}

// mergeTopics leaves each topic once, and in it each partition index once.
func mergeTopics[T any, K comparable](topics []T, key func(*T) K, indexes func(*T) *[]int32) []T {
	topics = mergeNested(topics, key, indexes)
	for i := range topics {
		*indexes(&topics[i]) = mergeBy(*indexes(&topics[i]), itself, nil)
	}
	return topics
}

func itself[E any](e *E) E { return *e }
