package api_test

import (
	"errors"
	"strings"
	"testing"
	"time"
)

var tlsEverywhere = []string{"listener.security.protocol.map=PLAINTEXT:SSL,CONTROLLER:SSL", "ssl.keystore.location=own.pem"}

const day = 24 * time.Hour

// noted returns what the first node says next, or nothing if it is silent for that long.
func (c *cluster) noted(within time.Duration) string {
	n := c.nodes[0]
	n.events = nil
	for end := c.world.Now().Add(within); c.world.Now() < end && len(n.events) == 0; {
		c.wait(time.Hour)
	}
	if len(n.events) == 0 {
		return ""
	}
	return n.events[0].Note
}

func TestCertificateIsAnnouncedEachDayBeforeItEnds(t *testing.T) {
	c := start(t, 1, append(tlsEverywhere, "broker.heartbeat.interval.ms=600000", "broker.session.timeout.ms=6000000")...)
	n := c.nodes[0]
	if said := c.noted(25 * time.Hour); said != "" {
		t.Errorf("a certificate that lasts: %s", said)
	}
	n.host.Certify("PLAINTEXT", n.loop.UnixMilli()+(31*day).Milliseconds(), nil)
	if said := c.noted(time.Hour); !strings.Contains(said, "listener PLAINTEXT: reloaded the TLS stores; certificate CN=n1") {
		t.Errorf("a new one: %q", said)
	}
	for range 2 {
		if said := c.noted(4 * day); !strings.Contains(said, "listener PLAINTEXT: certificate CN=n1 expires on") {
			t.Errorf("one that ends soon: %q", said)
		}
	}
	n.host.Certify("PLAINTEXT", 0, errors.New("no file"))
	if said := c.noted(time.Hour); !strings.Contains(said, "keeps the current ones") {
		t.Errorf("one that cannot be read: %q", said)
	}
	n.host.Certify("PLAINTEXT", n.loop.UnixMilli()-1, nil)
	c.noted(time.Hour)
	if said := c.noted(2 * day); !strings.Contains(said, "expired on") {
		t.Errorf("one that has ended: %q", said)
	}
}

// A node that connected without TLS would reach no other node.
func TestNodesSpeakTLSToEachOther(t *testing.T) {
	c := start(t, 3, tlsEverywhere...)
	c.client().topicOf("t", 3, 3)
	leader := c.dial(c.nodes[0].broker.Image().Topic("t").Partitions[0].Leader, clientPort)
	leader.code("produce", leader.produce(9, -1, "t", [16]byte{}, plain("a")).ErrorCode, nil)
}
