package rebalance

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lockstep/lockstep/internal/admin/seam"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	retryAfter = 250 * time.Millisecond
	// shortPatience is for a wait in which nothing is copied. It outlasts a broker's session.
	shortPatience = 30 * time.Second
	// perRequest is how many partitions or topics one request names at most.
	perRequest = 1000
)

// admin sends requests to the brokers, and retries them.
type admin struct {
	client   seam.Client
	host     seam.Host
	retrying func(reason error)
	patience time.Duration

	via     int32                                // gets the requests that any broker can serve
	brokers []kmsg.DescribeClusterResponseBroker // with the fenced ones
	live    []int32                              // sorted; nil before the first response
	// hasDefaultRate: brokers use a replication throttle that is set for the whole cluster.
	hasDefaultRate bool
}

// persist repeats try until it succeeds, through another broker each time. It fails on a permanent
// error, when the patience is over, and at once if no broker has ever responded.
func (a *admin) persist(what string, try func() error) error {
	for since := a.host.Now(); ; {
		err := try()
		if err == nil {
			return nil
		}
		err = fmt.Errorf("%s: %w", what, err)
		if seam.IsPermanent(err) || a.live == nil || a.host.Now().Sub(since) > a.patience {
			return err
		}
		if a.retrying != nil {
			a.retrying(err)
		}
		if err := a.host.Sleep(retryAfter); err != nil {
			return err
		}
		a.via = a.live[(slices.Index(a.live, a.via)+1)%len(a.live)]
		_ = a.listBrokers() // the old list stays, and the next try reports what is wrong
	}
}

// briefly is persist with the short patience.
func (a *admin) briefly(what string, try func() error) error {
	defer func(patience time.Duration) { a.patience = patience }(a.patience)
	a.patience = min(a.patience, shortPatience)
	return a.persist(what, try)
}

func (a *admin) listBrokers() error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = true
	got, err := a.client.Request(a.via, req)
	if err != nil && a.via != seam.AnyBroker { // all the brokers that were known may have gone
		got, err = a.client.Request(seam.AnyBroker, req)
	}
	if err != nil {
		return err
	}
	resp := got.(*kmsg.DescribeClusterResponse)
	if err := errorOf(resp.ErrorCode, resp.ErrorMessage); err != nil {
		return err
	}
	var live []int32
	for _, b := range resp.Brokers {
		if !b.IsFenced {
			live = append(live, b.NodeID)
		}
	}
	if len(live) == 0 {
		return errors.New("the cluster has no unfenced broker")
	}
	slices.Sort(live)
	a.brokers, a.live, a.hasDefaultRate = resp.Brokers, live, resp.Version >= 2 // Kafka 4.0
	if !a.isLive(a.via) {
		a.via = live[0]
	}
	return nil
}

func (a *admin) isLive(id int32) bool { return slices.Contains(a.live, id) }

// askAll calls ask for each of some brokers at the same time, and returns the first failure.
func (a *admin) askAll(brokers []int32, ask func(i int, broker int32) error) error {
	errs := make([]error, len(brokers))
	a.host.Parallel(len(brokers), 16, func(i int) { errs[i] = ask(i, brokers[i]) })
	for i, err := range errs {
		if err != nil {
			return fmt.Errorf("broker %d: %w", brokers[i], err)
		}
	}
	return nil
}

// errorOf returns the error of a code, with the broker's own message.
func errorOf(code int16, message *string) error {
	err := kerr.ErrorForCode(code)
	if err == nil || deref(message) == "" {
		return err
	}
	return &rejection{kerr.TypedErrorForCode(code), *message}
}

type rejection struct {
	code    *kerr.Error
	message string
}

func (r *rejection) Error() string { return r.code.Message + ": " + r.message }
func (r *rejection) Unwrap() error { return r.code }

func deref(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
