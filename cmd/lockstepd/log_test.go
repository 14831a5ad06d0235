package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The log as JSON is that in which a program finds every line, and those about the configuration, too.
func TestLogAsJSON(t *testing.T) {
	t.Parallel()
	p := newProc(t, "single", "--log-format", "json", "--set", "listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0", "--set", "log.preallocate=true")
	p.start()
	p.awaitReady()
	p.terminate()
	levels := map[string]int{}
	for text := range strings.Lines(p.logged()) {
		var x struct{ Time, Level, Logger, Message string }
		if err := json.Unmarshal([]byte(text), &x); err != nil || x.Time == "" || x.Message == "" || x.Logger == "" {
			t.Errorf("%v: %s", err, text)
		}
		levels[x.Level]++
	}
	if levels["INFO"] == 0 || levels["WARN"] == 0 {
		t.Errorf("%v in\n%s", levels, p.logged())
	}
}

func TestLogLevelsChangeWhileTheNodeRuns(t *testing.T) {
	t.Parallel()
	p := single(t)
	client := newClient(t, addrs([]*proc{p}))
	level := "DEBUG"
	req := kmsg.NewPtrIncrementalAlterConfigsRequest()
	req.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: kmsg.ConfigResourceTypeBrokerLogger, ResourceName: "1",
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: "state.change.logger", Value: &level}},
	}}
	resp, err := req.RequestWith(deadline(t), client)
	if err != nil || resp.Resources[0].ErrorCode != 0 {
		t.Fatalf("%v, %+v", err, resp)
	}
	p.awaitLog("set the log level of state.change.logger to DEBUG")
	createTopic(t, client, 1, 1, "1")
	p.awaitLog("became leader of " + topic + "-0 in epoch 0")
}
