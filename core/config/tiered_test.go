package config

import (
	"fmt"
	"strings"
	"testing"
)

const (
	tieredOn = KeyTieredStorage + "=true "
	aiven    = tieredOn + keyStorageManager + "=" + AivenStorageManager + " "
	s3       = aiven + keyStoreBackend + "=" + AivenS3Backend + " " + keyS3Bucket + "=b "
)

// parseWords parses settings that blanks separate.
func parseWords(t *testing.T, settings string) *Config {
	t.Helper()
	c, _, err := parse(t, strings.ReplaceAll(settings, " ", "\n"))
	if err != nil {
		t.Fatalf("%s: %v", settings, err)
	}
	return c
}

func topicOf(c *Config, settings string) TopicConfig {
	overrides := map[string]string{}
	for _, s := range strings.Fields(settings) {
		key, value, _ := strings.Cut(s, "=")
		overrides[key] = value
	}
	return c.TopicConfig(overrides, Dynamic{})
}

// expectError requires an error with that text, or none if the text is empty.
func expectError(t *testing.T, what string, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("%s: got %v, want %q", what, err, text)
	}
}

func TestTieredTopicFollowsKafkasRules(t *testing.T) {
	c := parseWords(t, tieredOn)
	for settings, want := range map[string]string{ // order: each alone
		"":                              "",
		"cleanup.policy=":               "",
		"cleanup.policy=delete,compact": "cleanup.policy=delete,compact cannot use tiered",
		"local.retention.ms=604800000":  "",
		"local.retention.ms=604800001":  "604800001 is above retention.ms, which is 604800000",
		"local.retention.ms=-1":         "local.retention.ms: -1 (no limit) is above retention.ms",
		"local.retention.bytes=-1":      "",
		"remote.copy.lag.ms=604800001":  "above the effective local.retention.ms, which is 604800000",
		"remote.copy.lag.bytes=99":      "",
		"remote.log.copy.disable=true":  "",

		"retention.bytes=0 local.retention.bytes=1":       "1 is above retention.bytes, which is 0",
		"local.retention.bytes=9 remote.copy.lag.bytes=9": "",
		"local.retention.bytes=8 remote.copy.lag.bytes=9": "remote.copy.lag.bytes: 9 is above",

		"remote.log.copy.disable=true local.retention.ms=5":                "5 must be -2 or equal",
		"remote.log.copy.disable=true local.retention.ms=5 retention.ms=5": "",
		"remote.storage.enable=false":                                      "needs remote.log.delete.on.disable=true",
		"remote.storage.enable=false remote.log.delete.on.disable=true":    "",
	} {
		err := topicOf(c, "remote.storage.enable=TRUE "+settings).CheckTiering("t", true)
		expectError(t, settings, err, want)
	}
	tiered := topicOf(c, "remote.storage.enable=true")
	for _, name := range []string{ConsumerOffsets, TransactionState, ShareGroupState, RemoteLogMetadata} {
		expectError(t, name, tiered.CheckTiering(name, false), "internal topic "+name)
	}
	compacted := topicOf(c, "cleanup.policy=compact local.retention.ms=-1")
	expectError(t, "a topic without tiering", compacted.CheckTiering("t", false), "")
	expectError(t, "the metadata", compacted.CheckTiering(RemoteLogMetadata, false), "cannot be compacted")
	off := topicOf(Default(), "remote.storage.enable=true")
	expectError(t, "without the feature", off.CheckTiering("t", false), "set "+KeyTieredStorage+"=true")
}

func TestBrokersLocalRetentionIsCheckedOnlyWithTieredStorage(t *testing.T) {
	const settings = "log.retention.hours=1\nlog.local.retention.ms=3600001\n"
	_, _, err := parse(t, settings)
	expectError(t, "off", err, "")
	_, _, err = parse(t, settings+tieredOn)
	expectError(t, "on", err, "log.local.retention.ms: 3600001 is above retention.ms, which is 3600000")
}

func TestSpecialValuesOfTieringAreResolved(t *testing.T) {
	c := parseWords(t, tieredOn+"log.retention.ms=100")
	for settings, want := range map[string][4]int64{ // order: each alone
		"":                      {100, -1, 0, -1},
		"retention.bytes=-7":    {100, -1, 0, -1},
		"retention.bytes=50":    {100, 50, 0, 50},
		"local.retention.ms=0":  {0, -1, 0, -1},
		"local.retention.ms=-1": {100, -1, 0, -1}, // the broker's default was lowered later

		"local.retention.ms=10 remote.copy.lag.ms=-1":        {10, -1, 10, -1},
		"local.retention.ms=200 remote.copy.lag.ms=150":      {100, -1, 100, -1},
		"retention.ms=-1 remote.copy.lag.ms=-1":              {-1, -1, -1, -1},
		"local.retention.bytes=9 remote.copy.lag.bytes=4":    {100, 9, 0, 4},
		"local.retention.ms=10 remote.log.copy.disable=true": {100, -1, 0, -1},
	} {
		x := topicOf(c, settings).Tiering()
		got := [4]int64{x.LocalRetentionMs, x.LocalRetentionBytes, x.CopyLagMs, x.CopyLagBytes}
		if got != want {
			t.Errorf("%s: local ms and bytes, lag ms and bytes are %v, want %v", settings, got, want)
		}
	}
}

func TestMetadataTopicFitsTheCluster(t *testing.T) {
	const sample = "offsets.topic.replication.factor=1 "
	for _, test := range []struct {
		settings string
		brokers  int
		want     string
	}{
		{"", 1, "1 1"},
		{"controller.quorum.voters=1@a:1,2@b:1,3@c:1", 1, "3 2"}, // the others may be starting
		{"defaults.profile=kafka", 1, "3 2"},
		{sample, 1, "1 1"},
		{sample, 2, "2 1"},
		{sample, 5, "3 2"},
		{sample + keyRemoteReplicas + "=4", 1, "4 2"},
		{keyRemoteReplicas + "=1", 3, "1 1"},
		{keyRemoteReplicas + "=2 " + keyRemoteMinISR + "=2", 3, "2 2"},
	} {
		c := parseWords(t, test.settings)
		topic := c.RemoteMetadataTopic(c.ExpectedBrokers(test.brokers, false))
		got := fmt.Sprint(topic.ReplicationFactor)
		for _, o := range topic.Overrides {
			if o.Key == "min.insync.replicas" {
				got += " " + o.Value
			}
		}
		if got != test.want {
			t.Errorf("%+v: replicas and min ISR are %s", test, got)
		}
	}
}

func TestBrokerRefusesAStoreThatItCannotUse(t *testing.T) {
	const (
		three      = "controller.quorum.voters=1@a:1,2@b:1,3@c:1 "
		controller = "process.roles=controller listeners=CONTROLLER://a:1 "
		gcs        = keyStoreBackend + "=io.aiven.kafka.tieredstorage.storage.gcs.GcsStorage " +
			"rsm.config.storage.gcs.bucket.name=b "
	)
	for _, test := range [][2]string{
		{tieredOn, ""},
		{tieredOn + three, "rsm.config.dir is not set"},
		{tieredOn + "log.dirs=/a,/b", "rsm.config.dir is not set"},
		{tieredOn + three + controller, ""},
		{tieredOn + three + "rsm.config.dir=/r " + keyStorageManager + "=" + LocalStorageManager, ""},
		{tieredOn + keyS3Bucket + "=b", "set " + keyStorageManager},
		{tieredOn + keyStorageManager + "=com.example.Hdfs", "com.example.Hdfs: Lockstep loads no plugins"},
		{tieredOn + keyMetadataManager + "=com.example.Db", "com.example.Db"},
		{aiven, keyStoreBackend + " is not set"},
		{aiven + gcs, "GcsStorage: Lockstep does not support"},
		{aiven + gcs + KeyTieredStorage + "=false", ""},
		{aiven + keyStoreBackend + "=" + AivenFileBackend, keyStoreRoot + " is not set"},
		{s3 + "rsm.config.fetch.chunk.cache.size=1 rsm.config.key.prefix.mask=true", ""},
		{s3 + keyS3Bucket + "=", keyS3Bucket + " is not set"},
		{s3 + "rsm.config.compression.enabled=true", "compression.enabled=true"},
		{s3 + "rsm.config.encryption.enabled=true", "encryption.enabled=true"},
		{s3 + "rsm.config.segment.format=iceberg", "segment.format=iceberg"},
		{s3 + "rsm.config.key.prefix=../x", "rsm.config.key.prefix: "},
		{s3 + "rsm.config.storage.s3.endpoint.uri=http://h", `did you mean "` + keyS3Endpoint},
		{s3 + keyS3Endpoint + "=minio:9000", `"minio:9000" is not of the form`},
		{s3 + keyS3SecretKey + "=s3cret", keyS3AccessKey + " is not set"},
	} {
		err := parseWords(t, test[0]).CheckIgnored()
		expectError(t, test[0], err, test[1])
		if strings.Contains(fmt.Sprint(err), "s3cret") {
			t.Errorf("the error has the secret: %v", err)
		}
	}
}

func TestStoreIsWhereTheKeysSay(t *testing.T) {
	for settings, want := range map[string]string{ // order: each alone
		tieredOn + "log.dirs=/data/":                                                  "/data/remote-storage",
		tieredOn + "rsm.config.dir=/r":                                                "/r",
		tieredOn + "remote.log.dir=/r " + keyStorePrefix + "=remote.log.":             "/r",
		aiven + keyStoreBackend + "=" + AivenFileBackend + " " + keyStoreRoot + "=/r": "/r",
		s3: "",
	} {
		if got := parseWords(t, settings).ObjectStore().Dir; got != want {
			t.Errorf("%s: the directory is %q, want %q", settings, got, want)
		}
	}
}

func TestCredentialsOfTheStoreAreSecrets(t *testing.T) {
	for _, key := range []string{keyS3AccessKey, keyS3SecretKey, keyS3SessionToken} {
		variable := "KAFKA_" + strings.ToUpper(strings.ReplaceAll(key, ".", "_"))
		if !IsSecret(key) || !IsSecret(variable) || strings.Contains(Quotable(key+":s3cret"), "s3cret") {
			t.Errorf("%s may be shown", key)
		}
		_, warnings, err := parse(t, s3Lines()+key+"s3cret\n") // the "=" is missing
		if text := fmt.Sprint(warnings, err); strings.Contains(text, "s3cret") {
			t.Errorf("a message has the secret: %s", text)
		}
	}
	err := parseWords(t, s3+keyS3SecretKey+"s3").CheckIgnored()
	if strings.Contains(fmt.Sprint(err), "keys3") {
		t.Errorf("the error has the secret: %v", err)
	}
}

func s3Lines() string { return strings.ReplaceAll(s3, " ", "\n") }
