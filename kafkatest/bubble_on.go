//go:build synctests

package kafkatest

// clientsBlockDurably reports that no goroutine waits on a sync.Mutex for a response, which would
// stop a bubble's clock. The build tag that makes franz-go so declares it.
const clientsBlockDurably = true
