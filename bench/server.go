package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/exec"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/lockstep/lockstep/internal/testkit/harness"
)

// The programs that are compared. A server has its program's name, unless it is a variant.
const (
	lockstepd      = "lockstepd"
	kafka          = "kafka"
	kfakeProgram   = "kfake"
	ceilingProgram = "ceiling"
	bareProgram    = "bare" // it is no server of its own: see limitByBare
)

// server is one of the programs, in one of the ways to run it.
type server struct {
	name      string
	program   string
	binary    string // of lockstepd; of kafka the directory of its jars
	tls       bool   // it has a second listener, with TLS
	sasl      bool   // it has a second listener, with SASL
	scraped   bool   // its metrics are read each second
	isDistant bool   // its nodes replicate through links, on a second listener
	noMetrics bool
	store     storeKind
}

func (s server) isBroker() bool { return s.program == lockstepd || s.program == kafka }

// broker is the program of the server's nodes. It is not used for kfake and the ceiling.
func (s server) broker() harness.Broker {
	if s.program == kafka {
		return harness.Kafka{Lib: s.binary, JVM: brokerJVM()}
	}
	return harness.Lockstepd{Binary: s.binary}
}

func (s server) secondListener() string {
	switch {
	case s.tls:
		return "SSL"
	case s.sasl:
		return "SASL"
	case s.isDistant:
		return "LINK"
	}
	return ""
}

// serveKfake runs kfake with one broker on a free port, which it prints.
func serveKfake() {
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(cluster.ListenAddrs()[0])
	select {}
}

// child is this program in another role: see runChild.
func child(ctx context.Context, role, arg string) *exec.Cmd {
	self, err := os.Executable()
	if err != nil {
		self = os.Args[0]
	}
	return harness.Command(ctx, self, role, arg)
}
