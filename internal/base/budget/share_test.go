package budget

import (
	"context"
	"math/rand/v2"
	"runtime"
	"sync"
	"testing"
)

const mib = 1 << 20

// takeLater returns when h waits for n bytes. The channel gets the result.
func takeLater(ctx context.Context, h *Holding, n int64) <-chan bool {
	queued, result := make(chan struct{}), make(chan bool, 1)
	go func() { result <- h.Take(ctx, n, func() { close(queued) }) }()
	<-queued
	return result
}

func TestLargeRequestsLeaveRoomForSmallerOnes(t *testing.T) {
	s := newShare("test", 64*mib, "a test")
	fill := func(n int64) (count int) {
		for (&Holding{Share: s}).TryTake(n) {
			count++
		}
		return count
	}
	large, medium, small := fill(8*mib), fill(mib), fill(4<<10)
	if large != 7 || medium != 8 || small != 4096 {
		t.Errorf("admitted %d large, %d medium and %d small requests", large, medium, small)
	}
}

func TestBulkRequestsAreAdmittedInOrder(t *testing.T) {
	s := newShare("test", 64*mib, "a test")
	first, second, third := &Holding{Share: s}, &Holding{Share: s}, &Holding{Share: s}
	first.TryTake(30 * mib)
	secondTook := takeLater(t.Context(), second, 50*mib)
	if third.TryTake(10 * mib) {
		t.Fatal("a bulk request overtook one that waits")
	}
	thirdTook := takeLater(t.Context(), third, 10*mib)
	first.Release(30 * mib)
	if !<-secondTook || third.Held() != 0 {
		t.Fatalf("the second holds %d bytes and the third %d", second.Held(), third.Held())
	}
	second.Release(50 * mib)
	if !<-thirdTook || s.HasWaiters() {
		t.Errorf("at the end: %+v", s.Usage())
	}
}

func TestCancelledWaiterLetsTheNextOneIn(t *testing.T) {
	s := newShare("test", 64*mib, "a test")
	(&Holding{Share: s}).TryTake(30 * mib)
	ctx, cancel := context.WithCancel(t.Context())
	first := takeLater(ctx, &Holding{Share: s}, 50*mib)
	second := takeLater(t.Context(), &Holding{Share: s}, 10*mib)
	cancel()
	if <-first || !<-second || s.Usage().Used != 40*mib {
		t.Errorf("at the end: %+v", s.Usage())
	}
}

// A lost wake-up makes this test hang.
func TestConcurrentRequestsAllFinishWithinTheLimit(t *testing.T) {
	s := newShare("test", mib, "a test")
	var wg sync.WaitGroup
	for seed := range uint64(16) {
		wg.Go(func() {
			h, random := &Holding{Share: s}, rand.New(rand.NewPCG(seed, 1))
			for range 2000 {
				n := 1 + random.Int64N(mib>>random.IntN(12))
				if !h.TryTake(n) {
					h.Take(t.Context(), n, func() {})
				}
				if used := s.used.Load(); used > mib+mib/4 {
					t.Errorf("%d bytes are in use", used)
				}
				runtime.Gosched()
				h.Release(n)
			}
		})
	}
	wg.Wait()
	if u := s.Usage(); u.Used != 0 || u.Waiting != 0 {
		t.Errorf("at the end: %+v", u)
	}
}

func TestSharesFitIntoTheHeapLimit(t *testing.T) {
	checkFit(t, New(512*mib, -1))
	checkFit(t, NewTiered(512*mib, -1))
}

func checkFit(t *testing.T, b *Budget) {
	t.Helper()
	sum := b.RemoteReads + b.RecentBatches + b.FetchSessions + int64(b.Connections)*connectionCost
	sum += b.Indexes + b.Segments*segmentCost
	for _, s := range b.Shares() {
		sum += s.Limit()
	}
	sum -= b.Sockets.Limit() // the kernel's memory
	if sum > HeapLimit(b.Total) {
		t.Errorf("the shares have %d bytes, the heap %d", sum, HeapLimit(b.Total))
	}
	if !b.Client.Received.CanEverTake(100 * mib) {
		t.Error("a request of the default socket.request.max.bytes does not fit into 512 MiB")
	}
}
