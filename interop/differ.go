package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/testkit/harness"
	"github.com/lockstep/lockstep/internal/testkit/recorded"
	"github.com/lockstep/lockstep/interop/differential"
)

const knownDifferences = "differential/known.txt"

// kafkaRelease is the metadata.version that a new cluster of lockstepd has, too.
const kafkaRelease = "4.3-IV0"

// part is a comparison on a pair of clusters of its own.
type part struct {
	run      func(differential.Options) (int, []differential.Difference, error)
	settings []string // of both
}

// parts are those of the differential test. Only clusters that the test itself starts can control access.
func (o *options) parts() (all []part) {
	isAccess := strings.HasPrefix(o.differ.Only, "access")
	isTiered := strings.Contains(o.differ.Only, "tiered,")
	if !isAccess && !isTiered {
		all = append(all, part{run: differential.Run})
	}
	if o.kafka != "new" || o.bootstrap != "" {
		return all
	}
	if !isTiered {
		all = append(all, part{differential.RunAccess, accessSettings()})
	}
	if !isAccess { // the store is in each server's own working directory
		all = append(all, part{differential.RunTiered, tieredSettings("store")})
	}
	return all
}

func (o *options) comparePart(ctx context.Context, work string, p part) (asked int, found []differential.Difference, err error) {
	differ := o.differ
	differ.Kafka, differ.Lockstep = o.kafka, o.bootstrap
	own, err := os.MkdirTemp(work, "like-kafka-") // known.txt has patterns of both log directories
	if err != nil {
		return 0, nil, err
	}
	if o.bootstrap == "" {
		if err := o.findBinary(ctx, work); err != nil {
			return 0, nil, err
		}
		c, err := formatOne(ctx, own, harness.Lockstepd{Binary: o.binary})
		if err != nil {
			return 0, nil, err
		}
		defer c.Close()
		n := c.Nodes[0]
		flags := setFlags(withAddrs(n, slices.Concat(o.settings, p.settings)))
		n.Broker = harness.Lockstepd{Binary: o.binary, Flags: flags}
		if err := n.Start(ctx); err != nil {
			return 0, nil, err
		}
		differ.Lockstep = n.Addr
	}
	if o.kafka == "new" {
		e, err := scratch(own, o.cache)
		if err != nil {
			return 0, nil, err
		}
		if err := needJava(ctx, e); err != nil {
			return 0, nil, fmt.Errorf("%w: %w", errLacks, err)
		}
		c, err := formatOne(ctx, e.newDir(), e.apacheKafka(), "-r", kafkaRelease)
		if err != nil {
			return 0, nil, err
		}
		defer c.Close()
		n := c.Nodes[0]
		n.Settings = slices.Concat(n.Settings, withAddrs(n, p.settings))
		starting, cancel := context.WithTimeout(ctx, withServers/2)
		defer cancel()
		if err := n.Start(starting); err != nil {
			return 0, nil, err
		}
		differ.Kafka = n.Addr
	}
	return p.run(differ)
}

// withAddrs fills in a node's addresses for {0}, {1} and {2}.
func withAddrs(n *harness.Node, settings []string) (filled []string) {
	addrs := strings.NewReplacer("{0}", n.Addr, "{1}", n.ControllerAddr, "{2}", n.SecondAddr)
	for _, s := range settings {
		filled = append(filled, addrs.Replace(s))
	}
	return filled
}

// scratch is an env of nothing but a folder.
func scratch(work, cache string) (*env, error) {
	e := &env{cluster: &cluster{}, dir: filepath.Join(work, "kafka"), cache: cache, names: new(int)}
	return e, os.MkdirAll(e.dir, 0o755)
}

// accessSettings have both brokers ask who their clients are, and control access. Brokers have a listener of their own without
// a login: Apache Kafka's share groups fail where they have to log in to each other.
func accessSettings() []string {
	users := fmt.Sprintf(plainLogin, differential.Admin, differential.Admin)
	for _, name := range append(differential.AccessUsers(), differential.Admin) {
		users += fmt.Sprintf(` user_%s="%s"`, name, name)
	}
	return []string{
		"listeners=PLAINTEXT://{0},CONTROLLER://{1},INNER://{2}", "inter.broker.listener.name=INNER",
		"listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,INNER:PLAINTEXT",
		"sasl.enabled.mechanisms=PLAIN", "sasl.mechanism.controller.protocol=PLAIN",
		"listener.name.plaintext.plain.sasl.jaas.config=" + users + ";", "listener.name.controller.plain.sasl.jaas.config=" + users + ";",
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS;User:" + differential.Admin,
		"share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1", "delegation.token.secret.key=secret",
		"group.share.initialize.retry.interval.ms=500",
	}
}

// tellDifferences prints the differences that no rule explains, and returns how many they are.
func tellDifferences(known *differential.Known, asked int, found []differential.Difference, all bool) (unexplained int) {
	unexplained = unknown(found)
	if all {
		for _, rule := range known.Unused() {
			fmt.Println("known, and not seen:", rule)
		}
	}
	fmt.Printf("differential: %d answers compared, %d differences that are known, %d that are not\n", asked, len(found)-unexplained, unexplained)
	return unexplained
}

// readCompared has the differences that an earlier run has found. Their reasons are looked up anew.
func readCompared(file string) (unexplained int, found []differential.Difference, err error) {
	known, err := differential.ReadKnown(knownDifferences)
	if err != nil {
		return 0, nil, err
	}
	if err := recorded.Read(file, &found); err != nil {
		return 0, nil, err
	}
	for i := range found {
		known.Explain(&found[i])
	}
	return unknown(found), found, nil
}

// unknown prints the differences that nobody has explained, and returns how many there are.
func unknown(found []differential.Difference) (n int) {
	for _, d := range found {
		if d.Reason == "" {
			n++
			fmt.Println(d)
		}
	}
	return n
}
