package plan

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestReplicaOnAnOfflineDiskMovesOrIsListed(t *testing.T) {
	eachSeed(t, func(r *rand.Rand) error {
		c := anyCluster(r, 0)
		for i := range c.Partitions {
			if p := &c.Partitions[i]; r.IntN(3) == 0 {
				p.Failed, p.Offline = p.Replicas[len(p.Replicas)-1:], len(p.Replicas) == 1
			}
		}
		plan, err := Make(c, Goal{})
		if err != nil {
			return err
		}
		for _, p := range c.Partitions {
			now := p.Replicas
			if at := slices.IndexFunc(plan.Moves, func(m Move) bool { return m.ID == p.ID }); at >= 0 {
				now = plan.Moves[at].To
			}
			for _, b := range p.Failed {
				stays := p.Offline || len(p.Replicas) == len(c.Brokers)
				isListed := slices.Contains(plan.OfflineReplicas, Replica{p.ID, b})
				if slices.Contains(now, b) != stays || isListed != stays || !p.Offline && now[0] == b {
					return fmt.Errorf("%+v gets %v; listed: %v", p, now, isListed)
				}
			}
		}
		return nil
	})
}

func TestReplicaOnAnOfflineDiskKeepsItsRack(t *testing.T) {
	plan, err := Make(Cluster{Brokers: brokersIn(3, 2), Partitions: []Partition{
		{ID: ID{"t", 0}, Replicas: []int32{10, 11}, Failed: []int32{11}},
	}}, Goal{})
	if err != nil || len(plan.Moves) > 0 || fmt.Sprint(plan.OfflineReplicas) != "[t-0 on broker 11]" {
		t.Errorf("%+v, %v", plan, err)
	}
}

func TestDegradedBrokerIsALastResort(t *testing.T) {
	remove := []int32{10}
	for name, test := range map[string]struct {
		brokers, racks int
		goal           Goal
		want           int // replicas of the degraded broker
	}{
		"balancing":       {4, 1, Goal{}, 0},
		"spreading":       {3, 3, Goal{}, 0},
		"higher factor":   {4, 1, Goal{ReplicationFactor: 3}, 0},
		"removal":         {4, 1, Goal{Remove: remove}, 0},
		"no other broker": {3, 1, Goal{Remove: remove}, 6},
		"no other rack":   {4, 2, Goal{Remove: remove}, 6},
		"fewer racks":     {4, 2, Goal{Remove: remove, AllowFewerRacks: true}, 0},
	} {
		c := Cluster{Brokers: brokersIn(test.brokers, test.racks)}
		c.Brokers[2].Degraded = true
		if name == "spreading" {
			c.Brokers[1].Rack = c.Brokers[0].Rack
		}
		for i := range int32(6) {
			c.Partitions = append(c.Partitions, Partition{ID: ID{"t", i}, Replicas: []int32{10, 11}})
		}
		plan, err := Make(c, test.goal)
		if err != nil || plan.Brokers[2].After != (Load{Replicas: test.want}) {
			t.Errorf("%s: %+v, %v", name, plan, err)
		}
	}
}

func TestRemovalMakesNoOfflineReplicaThePreferredLeader(t *testing.T) {
	for _, failed := range [][]int32{{11}, nil} {
		c := Cluster{Brokers: brokersIn(3, 1), Partitions: []Partition{
			{ID: ID{"t", 0}, Replicas: []int32{10, 11}, Failed: failed},
		}}
		c.Brokers[1].Down = failed == nil
		plan, err := Make(c, Goal{Remove: []int32{10}})
		if err != nil || !slices.Equal(plan.Moves[0].To, []int32{12, 11}) {
			t.Errorf("failed %v: %+v, %v", failed, plan, err)
		}
	}
}
