package main

import (
	"bufio"
	"context"
	"encoding/json"
	"log"
	"net"
	"os"
	"slices"
	"time"
)

const (
	probeStart    = 300 * time.Millisecond // before a load begins, for the probe to connect
	probeTime     = 6 * time.Second
	probeInterval = 5 * time.Millisecond
)

// latency is what the probe has measured.
type latency struct{ P99Ms, WorstMs float64 }

// probe runs runProbe in a process of its own, where the goroutines of a load cannot delay it.
func probe(ctx context.Context, addr string) (l latency, err error) {
	cmd := child(ctx, "probe", addr)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &l)
	}
	return l, err
}

// runProbe produces 1 KiB at a steady rate. It measures from when each request was due, so a pause
// of the node counts for every request that it delays.
func runProbe(addr string) {
	c, err := net.Dial("tcp", addr)
	if err != nil {
		log.Fatal(err)
	}
	frame, _ := produceFrame(row{Size: 1 << 10, Acks: 1})
	began := time.Now()
	go func() {
		for due := time.Duration(0); due < probeTime; due += probeInterval {
			time.Sleep(time.Until(began.Add(due)))
			if _, err := c.Write(frame); err != nil {
				log.Fatal(err)
			}
		}
	}()
	var ms []float64
	r := bufio.NewReader(c)
	for due := time.Duration(0); due < probeTime; due += probeInterval {
		checkProduced(readAnswer(r))
		ms = append(ms, time.Since(began.Add(due)).Seconds()*1000)
	}
	slices.Sort(ms)
	l := latency{ms[len(ms)*99/100], ms[len(ms)-1]}
	if err := json.NewEncoder(os.Stdout).Encode(l); err != nil {
		log.Fatal(err)
	}
}
