//go:build synctests

package billing

import (
	"flag"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/lockstep/lockstep/kafkatest"
	"github.com/twmb/franz-go/pkg/kgo"
)

var bug = flag.String("bug", "", "plant this bug in the service")

// The test scripts no fault. See it find a bug:
//
//	go test -tags synctests ./examples/billing -run TestBilling -bug zombie
func TestBilling(t *testing.T) {
	kafkatest.Fuzz(t, everyOrderIsBilledOnce, kafkatest.InMemory(), kafkatest.Seeds(100),
		kafkatest.Topic(Orders, 3), kafkatest.Topic(Invoices, 3),
		kafkatest.Set("group.initial.rebalance.delay.ms", "3000")) // one rebalance for both billers
}

func everyOrderIsBilledOnce(t kafkatest.T, c *kafkatest.Cluster) {
	config := Config{
		Connection: []kgo.Opt{kgo.SeedBrokers(c.Brokers()...), kgo.Dialer(c.Dial)}, Bug: Bug(*bug),
	}
	ledger := startService(t, config)
	time.Sleep(10 * time.Second) // both billers join the group
	orders, accepted := placeOrders(t, config, 20)

	isUnbilled := func(order string) bool { return ledger.Count(order) == 0 }
	for quiet := 0; quiet < 120 && slices.ContainsFunc(accepted, isUnbilled); quiet++ {
		if time.Sleep(time.Second); len(c.State().Faults) > 0 {
			quiet = 0 // the service has two minutes after the last fault
		}
	}
	c.Heal("")
	time.Sleep(20 * time.Second) // for late duplicates

	for _, order := range orders {
		if n := ledger.Count(order); n > 1 || n == 0 && slices.Contains(accepted, order) {
			t.Errorf("%s has %d invoices", order, n)
		}
	}
}

// startService runs two billers and a ledger until the test ends.
func startService(t kafkatest.T, config Config) *Ledger {
	var service sync.WaitGroup
	t.Cleanup(service.Wait)
	for _, instance := range []string{"biller-1", "biller-2"} {
		service.Go(func() { Bill(t.Context(), config, instance, t.Logf) })
	}
	ledger := new(Ledger)
	service.Go(func() {
		if err := ledger.Run(t.Context(), config); err != nil {
			t.Error(err)
		}
	})
	return ledger
}

// placeOrders has a customer arrive every half second.
func placeOrders(t kafkatest.T, config Config, n int) (orders, accepted []string) {
	shop, err := NewShop(config)
	if err != nil {
		t.Fatal(err)
	}
	defer shop.Close()
	var customers sync.WaitGroup
	errs := make([]error, n)
	for i := range n {
		order := fmt.Sprint("order-", i)
		orders = append(orders, order)
		customers.Go(func() { errs[i] = shop.Place(t.Context(), order) })
		time.Sleep(500 * time.Millisecond)
	}
	customers.Wait()
	for i, err := range errs {
		if err == nil {
			accepted = append(accepted, orders[i])
		}
	}
	return orders, accepted
}
