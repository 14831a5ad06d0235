package rebuild

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// A machine that has lost committed records is still in sync as far as the controller knows. If it
// leads, the others drop theirs.
func TestOrderOfTheStartDecidesWhereAMachineLostCommittedRecords(t *testing.T) {
	s := newStage(t, nil)
	s.write(15 * time.Second)
	whole := s.copy()
	if r := rebuilt(t, of(whole, 1, 2, 3), Future{}); len(r.Orders) != 0 {
		t.Errorf("nothing is lost, and still the order is to matter: %+v", r.Orders)
	}
	c, err := Read(of(whole, 1, 2, 3), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, recording, err := c.Play(&Future{}, nil); err != nil || recording.Check() != nil {
		t.Errorf("a start alone cannot be replayed: %v %v", err, recording.Check())
	}
	cut(t, whole[3][0], 2)
	r := rebuilt(t, of(whole, 1, 2, 3), Future{})
	good := slices.ContainsFunc(r.Orders, func(o Order) bool { return o.Lost == 0 && o.Offline == 0 })
	bad := slices.ContainsFunc(r.Orders, func(o Order) bool { return o.Lost == 75 })
	if len(r.Orders) != 3 || !good || !bad {
		t.Errorf("an order should save all records, and another one not: %+v", r.Orders)
	}
}

func TestOrderOfTheStartDecidesWhereANodeLostAWholeLog(t *testing.T) {
	s := newStage(t, nil)
	s.write(15 * time.Second)
	dirs := s.copy()
	if err := os.RemoveAll(filepath.Join(dirs[3][0], "orders-0")); err != nil {
		t.Fatal(err)
	}
	r := rebuilt(t, of(dirs, 1, 2, 3), Future{})
	if !slices.ContainsFunc(r.Orders, func(o Order) bool { return o.Lost == 150 }) {
		t.Errorf("an order should lose all records: %+v", r.Orders)
	}
	if r = rebuilt(t, of(dirs, 1, 2), Future{}); len(r.Orders) != 0 {
		t.Errorf("node 3 stays down, and still the order is to matter: %+v", r.Orders)
	}
}
