// Package freelist bounds the lists of request structures that are kept for reuse. Without a bound
// such a list stays as large as the largest burst of requests has made it.
package freelist

const (
	maxItems      = 4096
	maxLargeItems = 64
	small         = 4       // partitions
	maxLarge      = 1 << 10 // partitions
	maxHugeItems  = 4       // enough for the followers of a broker with many partitions
	maxHuge       = 1 << 14
)

// Put returns list with item added, unless the list is too long for an item that has room for so
// many partitions.
func Put[T any](list []T, item T, partitions int) []T {
	n := len(list)
	if n < maxItems && partitions <= small || n < maxLargeItems && partitions <= maxLarge ||
		n < maxHugeItems && partitions <= maxHuge {
		return append(list, item)
	}
	return list
}
