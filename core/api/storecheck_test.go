package api_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/network/simnet"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// validatingHost can read every keystore but missing.pem.
type validatingHost struct {
	*simnet.Host
	node *node
}

func (h validatingHost) ValidateStores(_ string, settings map[string]string, done func(error)) {
	var err error
	if settings["ssl.keystore.location"] == "missing.pem" {
		err = errors.New("no such file")
	}
	h.node.loop.After(0, func() { done(err) })
}

func TestAKeystoreIsStoredOnlyIfTheNodeCanReadIt(t *testing.T) {
	const key = "listener.name.plaintext.ssl.keystore.location"
	for name, set := range map[string]func(x *client, file string) (int16, *string){
		"IncrementalAlterConfigs": func(x *client, file string) (int16, *string) {
			r := x.alter(alteration(ofBroker, "1", "SET "+key+"="+file))[0]
			return r.ErrorCode, r.ErrorMessage
		},
		"AlterConfigs": func(x *client, file string) (int16, *string) {
			req := &kmsg.AlterConfigsRequest{Resources: []kmsg.AlterConfigsRequestResource{{
				ResourceType: ofBroker, ResourceName: "1",
				Configs: []kmsg.AlterConfigsRequestResourceConfig{{Name: key, Value: &file}},
			}}}
			r := ask[*kmsg.AlterConfigsResponse](x, req).Resources[0]
			return r.ErrorCode, r.ErrorMessage
		},
	} {
		c := start(t, 1, tlsEverywhere...)
		c.validatesStores = true
		if err := c.restart(1); err != nil {
			t.Fatal(err)
		}
		x := c.client()
		code, _ := set(x, "new.pem")
		c.code(name+" with a readable file", code, nil)
		code, message := set(x, "missing.pem")
		c.code(name+" with a missing file", code, kerr.InvalidRequest)
		if message == nil || !strings.Contains(*message, "no such file") {
			t.Errorf("%s: the message lacks the cause", name)
		}
		c.wait(time.Second)
		stored, _ := c.nodes[0].broker.Image().ConfigValue(int8(ofBroker), "1", key)
		if stored != "new.pem" {
			t.Errorf("%s: the metadata has %q", name, stored)
		}
	}
}
