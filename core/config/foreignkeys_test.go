package config

import (
	"strings"
	"testing"
)

// These lines stand in files that operators use with Kafka.
func TestKeysOfVendorsAndPluginsAreOneWarning(t *testing.T) {
	c, warnings, err := parse(t, `num.partitions=3
confluent.license.topic.replication.factor=1
confluent.balancer.enable=true
confluent.metadata.topic.replication.factor=1
cluster.id=4LBwTZK_QhCTbsmqDPw4lw
log4j.logger.org.apache.kafka.common.network=DEBUG
port=9092
cruise.control.metrics.reporter.bootstrap.servers=localhost:9092
metrics.recorder=x`)
	if err != nil || c.NumPartitions != 3 || len(warnings) != 1 {
		t.Fatalf("%v: %q", err, warnings)
	}
	for _, part := range []string{`"confluent.license.topic.replication.factor" (server.properties:2)`, `"cluster.id" (server.properties:5)`, "and 3 more"} {
		if !strings.Contains(warnings[0], part) {
			t.Errorf("%q does not say %s", warnings[0], part)
		}
	}
}

func TestNearMissIsAnError(t *testing.T) {
	for key, meant := range map[string]string{
		"num.partition": "num.partitions", "retention.hours": "log.retention.hours", "auto.create.topics": "auto.create.topics.enable",
		"unclean.leader.elections.enable": "unclean.leader.election.enable", "log.dirss": "log.dirs", "metrics.reporters": "metric.reporters",
		"offset.topics.replication.factor": "offsets.topic.replication.factor", "advertized.listeners": "advertised.listeners",
	} {
		if _, _, err := parse(t, key+"=1"); err == nil || !strings.Contains(err.Error(), `did you mean "`+meant+`"?`) {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestWhatRestrictsAccessWithoutEffectStopsTheStart(t *testing.T) {
	for _, text := range []string{
		"authorizer.class.name=com.example.Authorizer",
		"create.topic.policy.class.name=com.example.Policy", "alter.config.policy.class.name=com.example.Policy",
	} {
		key, _, _ := strings.Cut(text, "=")
		if _, _, err := parse(t, text); err == nil || !strings.Contains(err.Error(), key+": ") {
			t.Errorf("%s: %v", text, err)
		}
		if _, _, err := parse(t, text+"\n"+key+"="); err != nil {
			t.Errorf("%s, set to nothing: %v", text, err)
		}
	}
}

func TestValueOfAProviderIsNotTakenAsItStands(t *testing.T) {
	const providers = "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
	if _, _, err := parse(t, providers); err != nil {
		t.Errorf("providers that no value uses: %v", err)
	}
	if _, _, err := parse(t, providers+"log.dirs=${env:DATA}"); err == nil || !strings.Contains(err.Error(), "log.dirs refers to the config provider env") {
		t.Errorf("got %v", err)
	}
	if c, _, err := parse(t, "log.dirs=/a/${env:x}"); err != nil || c.LogDir != "/a/${env:x}" {
		t.Errorf("a folder of such a name: %v", err)
	}
}

func TestListenerOnAllAddressesIsAdvertisedUnderTheMachinesName(t *testing.T) {
	props, err := ParseProperties("f", "listeners=PLAINTEXT://:9092,CONTROLLER://:9093")
	if err != nil {
		t.Fatal(err)
	}
	c, _, err := ParseOn("web1", props)
	if err != nil || c.Advertised[0].Addr() != "web1:9092" || c.ControllerEndpoints[0].Addr() != "web1:9093" {
		t.Errorf("%v: %+v", err, c)
	}
}
