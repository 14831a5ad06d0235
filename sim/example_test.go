package sim_test

import (
	"fmt"
	"log"
	"time"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/sim"
)

// Broker 1 of three dies when it has acknowledged a record. The cluster's half minute takes milliseconds,
// and the run is the same each time.
func ExampleStage() {
	options := sim.Canonical()
	options.Producers, options.Consumers = nil, nil
	options.Topics = []sim.TopicOptions{{
		Name: "orders", Partitions: 1, RF: 3, MinISR: 2, SegmentBytes: 1 << 20, Replicas: "1,2,3",
	}}
	stage, err := sim.NewStage(&sim.Schedule{Build: sim.Build(), Scenario: "example", Seed: 1, Options: options}, nil)
	check(err)
	check(stage.Start())

	orders := event.Partition{Topic: "orders"}
	offset, err := stage.Produce(orders, 0, -1, time.Second, "the first order")
	check(err)
	fmt.Println("acknowledged at offset", offset)

	_, err = stage.Begin(sim.Fault{Label: "crash", Kind: sim.Kill, Target: "n1"})
	check(err)
	check(stage.WaitFor("another leader", 30*time.Second, sim.LeaderIs(orders, 2)))
	check(stage.Run(time.Second)) // until its follower has fetched, and the high watermark is known

	values, err := stage.Fetch(orders, 0)
	check(err)
	fmt.Println("broker 2 has:", values)
	// Output:
	// acknowledged at offset 0
	// broker 2 has: [the first order]
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
