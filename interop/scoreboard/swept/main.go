// Command swept is a plain application of a Go client, for the sweep of lockstep test --app. The
// programs next to it do the same in other languages. Its arguments are a client and a role:
//
//   - A producer sends each line of its input to "out", and prints the line once it is acknowledged.
//   - A consumer prints each record of "in", as a member of a group.
//   - A pipeline copies "in" to "out" in transactions.
//
// It is a module of its own, so that it can have newer clients than the tests of compatibility.
package main

import (
	"bufio"
	"context"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

// beforeRetry is how long a consumer waits after its library has returned an error.
const beforeRetry = 250 * time.Millisecond

var (
	brokers = strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	name    = "app-" + os.Getenv("LOCKSTEP_INSTANCE")
)

var programs = map[string]func(context.Context) error{
	"franz-go producer": franzProducer, "franz-go consumer": franzConsumer,
	"franz-go pipeline": franzPipeline,
	"sarama producer":   saramaProducer, "sarama consumer": saramaConsumer,
	"kafka-go producer": segmentioProducer, "kafka-go consumer": segmentioConsumer,
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	if err := programs[strings.Join(os.Args[1:], " ")](ctx); err != nil && ctx.Err() == nil {
		log.Fatal(err)
	}
}

// eachLine calls send with the lines of the standard input, until ctx ends.
func eachLine(ctx context.Context, send func(line []byte)) {
	lines := make(chan string)
	go func() {
		for in := bufio.NewScanner(os.Stdin); in.Scan(); {
			lines <- in.Text()
		}
	}()
	for {
		select {
		case line := <-lines:
			send([]byte(line))
		case <-ctx.Done():
			return
		}
	}
}

// report prints a record that is acknowledged or consumed, or logs its error.
func report(value []byte, err error) {
	if err != nil {
		log.Print(err)
		return
	}
	os.Stdout.WriteString(string(value) + "\n")
}
