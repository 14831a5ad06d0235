// Package decompression tests every place that holds records, times the worst case of every codec,
// on a real node with the smallest memory budget. `make memory-test` runs it.
package decompression
