package client

import (
	"testing"

	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/internal/model"
	"github.com/lockstep/lockstep/sim/schedule"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Each case is a comparison of I34, I36 or I37 with a correct result, and with wrong ones.
func TestComparisonsOfRecordsAndAdminResultsFire(t *testing.T) {
	sent := content{key: []byte("k"), headers: extraHeaders[:2]}
	builder := record.NewBuilder(nil, record.BatchOptions{Codec: record.Gzip})
	builder.Append(1, nil, nil)
	gzipped := builder.Build()
	acl := model.ACL{Type: kmsg.ACLResourceTypeTopic, Name: "t", Principal: auditor, Host: "*",
		Operation: kmsg.ACLOperationRead, Permission: kmsg.ACLPermissionTypeAllow}
	access := model.Access{ACLs: []model.ACL{acl}, Principal: auditor, Host: "10.0.0.7"}
	carol, rejected := scramUser{"carol", 1}, kerr.SaslAuthenticationFailed.Code
	upgrade := model.FeatureUpdate{Name: "share.version", From: 1, To: 2, Max: 2}
	unsupported := model.FeatureUpdate{Name: "share.version", From: 1, To: 2, Max: 1}
	for name, results := range map[string][]string{
		"content": {
			sent.judge(record.Record{Key: sent.key, Headers: sent.headers}),
			sent.judge(record.Record{Headers: sent.headers}),
			sent.judge(record.Record{Key: sent.key, Value: []byte{}, Headers: sent.headers}),
			sent.judge(record.Record{Key: sent.key}),
			sent.judge(record.Record{Key: sent.key, Headers: extraHeaders[1:3]}),
		},
		"format": {
			format{"gzip", schedule.CreateTime}.judge(gzipped, record.Lz4),
			format{compression: schedule.ProducerCodec}.judge(gzipped, record.Lz4),
			format{compression: schedule.Uncompressed}.judge(gzipped, record.Gzip),
			format{timestamps: schedule.LogAppendTime}.judge(gzipped, record.Gzip),
		},
		"decision": {
			decision{acl.Operation, acl.Type, "t", true}.judge(access),
			decision{acl.Operation, acl.Type, "t", false}.judge(access),
			decision{kmsg.ACLOperationWrite, acl.Type, "", true}.judge(access),
		},
		"ACLs": {
			difference(access.ACLs, access.ACLs),
			difference(nil, access.ACLs), difference([]model.ACL{acl, acl}, access.ACLs),
		},
		"authentication": {
			judgeLogin(carol, 1, 2, rejected), judgeLogin(carol, 1, 2, 0), judgeLogin(carol, 2, 2, rejected),
		},
		"OAuth": {
			(&oauthToken{}).judge(0), (&oauthToken{}).judge(rejected),
			(&oauthToken{flaw: "has expired"}).judge(0),
		},
		"mutation quota": {
			(&mutations{burst: 11, sent: 16, accepted: 8}).judge(true, 0),
			(&mutations{burst: 11, sent: 24, accepted: 16}).judge(true, 0), (&mutations{burst: 11, sent: 8}).judge(false, 0),
		},
		"feature": {
			judgeUpdate(upgrade, true, false, false, 2), judgeUpdate(upgrade, true, false, true, 2),
			judgeUpdate(upgrade, false, false, false, 1), judgeUpdate(unsupported, true, false, false, 2),
		},
	} {
		for i, wrong := range results {
			if (wrong != "") != (i > 0) {
				t.Errorf("%s, case %d: %q", name, i, wrong)
			}
		}
	}
}

func TestTimestampLimitsApplyOnlyToCreateTime(t *testing.T) {
	l := produceLimits{format{timestamps: schedule.CreateTime}, 100, 10, 600}
	for ageMs, want := range map[int64]error{
		100: nil, 101: kerr.InvalidTimestamp, -10: nil, -11: kerr.InvalidTimestamp,
	} {
		if got := l.verdict(600, ageMs); got != want {
			t.Errorf("age %d ms: %v, want %v", ageMs, got, want)
		}
	}
	l.timestamps = schedule.LogAppendTime
	if old, large := l.verdict(600, 101), l.verdict(601, 0); old != nil || large != kerr.MessageTooLarge {
		t.Errorf("an old batch gets %v, a large one %v", old, large)
	}
}
