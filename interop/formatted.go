package main

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// javaFormatted starts lockstepd on a directory that kafka-storage has formatted: release, features and credentials are those that it
// was told.
func javaFormatted(ctx context.Context, e *env) error {
	if e.nodes > 1 || e.binary == "" {
		return fmt.Errorf("%w: the directory is one node's", errSkip)
	}
	c, err := formatOne(ctx, e.newDir(), e.apacheKafka(), "-r", "4.0-IV3",
		"-f", "transaction.version=1", "-S", "SCRAM-SHA-256=[name=alice,password=secret]")
	if err != nil {
		return err
	}
	defer c.Close()
	check := func(e *env) error { return isAsFormatted(ctx, e) }
	return e.runWith(ctx, c.Nodes[0], e.lockstepd(), check)
}

func isAsFormatted(ctx context.Context, e *env) error {
	client, err := e.franz()
	if err != nil {
		return err
	}
	defer client.Close()
	resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, client)
	if err != nil {
		return err
	}
	want := map[string]int16{"metadata.version": 25, "transaction.version": 1, "group.version": 1, "eligible.leader.replicas.version": 0}
	for _, f := range resp.FinalizedFeatures {
		if level, chosen := want[f.Name]; chosen && f.MaxVersionLevel != level {
			return fmt.Errorf("%s is %d, not %d", f.Name, f.MaxVersionLevel, level)
		}
		delete(want, f.Name)
	}
	if len(want) != 1 { // level 0 is not listed
		return fmt.Errorf("not finalized: %v", want)
	}
	users, err := kadm.NewClient(client).DescribeUserSCRAMs(ctx, "alice")
	if err != nil {
		return err
	}
	if alice := users["alice"]; alice.Err != nil || len(alice.CredInfos) != 1 {
		return fmt.Errorf("the user alice has no credential: %v", alice.Err)
	}
	return nil
}
