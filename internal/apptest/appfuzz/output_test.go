package appfuzz

import (
	"strings"
	"testing"
)

func TestReasonHasTheFailedAssertion(t *testing.T) {
	for output, want := range map[string]string{
		"  => org.opentest4j.AssertionFailedError: expected: <1> but was: <2>\r\n": ": expected: <1> but was: <2>",
		"java.lang.AssertionError: \nExpecting empty\n":                            ": Expecting empty",
		"E       AssertionError: never shipped\nE       assert not {1}\n":          ": never shipped",
		"E       assert 1 == 2\n\ntest_a.py:3: AssertionError\n":                   ": assert 1 == 2",
		"AssertionError [ERR_ASSERTION]: \x1b[2Jgone\n":                            `: \u001b[2Jgone`,
		"AssertionError: " + strings.Repeat("é", 200):                              ": " + strings.Repeat("é", 160) + "…",
		"KeyError: 1\n\nDuring handling…\nkafka.errors.KafkaError: fatal\n":        ": kafka.errors.KafkaError: fatal",
		"panic: nil map\n\ngoroutine 1\n":                                          ": panic: nil map",
		"connection refused\n":                                                     "",
	} {
		if got := WithAssertion("exit status 1", output); got != "exit status 1"+want {
			t.Errorf("%q: %q", output, got)
		}
	}
}

func TestLongStackTraceLeavesItsMessageInTheReport(t *testing.T) {
	const message, own = "java.lang.AssertionError: lost\n", "\tat shop.ShopTest.pays(ShopTest.java:40)\n"
	frames := strings.Repeat("\tat org.junit.platform.Node.execute(Node.java:1)\n"+
		"       java.base/java.util.ArrayList.forEach(ArrayList.java:1511)\n", 40)
	if got := tail(message + frames + own + frames); got != message+own {
		t.Errorf("got:\n%s", got)
	}
}

func TestCauseIsTheLastMessageBeforeADump(t *testing.T) {
	for output, want := range map[string]string{
		"starting\nit has stopped: {\n    at main (a.js:1)\n}\n": "exit: it has stopped: {",
		"  only indented\n": "exit: only indented",
		"\n":                "exit",
	} {
		if got := WithCause("exit", output); got != want {
			t.Errorf("%q gives %q", output, got)
		}
	}
}
