package controller

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/metadata"
)

func TestARequestThatNeedsANewerMetadataVersionGetsOneErrorAndWritesNothing(t *testing.T) {
	w := newWorld(t, func(c *Config) {
		c.Features = []metadata.Feature{
			{Name: metadata.MetadataVersion, Level: int16(metadata.OldestVersion)},
		}
		c.Tokens.Secret, c.Tokens.Most, c.Tokens.RenewFor = "secret", time.Hour, time.Hour
	})
	w.up(1)
	ann, before := auth.User("ann"), w.committed.Offset()
	createToken := func(
		req *kmsg.CreateDelegationTokenRequest, done func(*kmsg.CreateDelegationTokenResponse),
	) {
		w.CreateDelegationToken(ann, ann, req, done)
	}
	for name, code := range map[string]int16{
		"AssignReplicasToDirs": got(w, w.AssignReplicasToDirs,
			&kmsg.AssignReplicasToDirsRequest{BrokerID: 1, BrokerEpoch: w.epochs[1]}).ErrorCode,
		"ControllerRegistration": got(w, w.RegisterController,
			&kmsg.ControllerRegistrationRequest{ControllerID: self + 1}).ErrorCode,
		"UnregisterController": got(w, w.UnregisterController,
			&kmsg.UnregisterControllerRequest{ControllerID: self + 1}).ErrorCode,
		"CreateDelegationToken": got(w, createToken, &kmsg.CreateDelegationTokenRequest{}).ErrorCode,
		"AlterUserScramCredentials": got(w, w.AlterUserScramCredentials,
			&kmsg.AlterUserSCRAMCredentialsRequest{
				Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "ann", Mechanism: 1}},
			}).Results[0].ErrorCode,
	} {
		if code != kerr.UnsupportedVersion.Code {
			t.Errorf("%s: error %d", name, code)
		}
	}
	if end := w.committed.Offset(); end != before {
		t.Errorf("%d records were written", end-before)
	}
}
