package serve_test

import (
	"fmt"
	"log"

	"github.com/lockstep/lockstep/serve"
)

// docs/go-api.md shows this example.
func ExampleStart() {
	doors, err := serve.Doors(3, 0)
	if err != nil {
		log.Fatal(err)
	}
	options := serve.Options{Schedule: serve.Plain(3, 1), Doors: doors, Speed: serve.Wall}
	server, err := serve.Start(options)
	if err != nil {
		log.Fatal(err)
	}
	defer server.Stop()
	fmt.Println(len(server.Brokers()), "brokers") // the addresses for bootstrap.servers
	// Output: 3 brokers
}
