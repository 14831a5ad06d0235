// Package javaopts reads the Java system properties that Kafka's scripts take from KAFKA_OPTS and
// similar variables, and the JAAS file that those properties name.
package javaopts

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/lockstep/lockstep/core/config"
)

// variables hold options of the JVM. A later one overrides an earlier one.
var variables = []struct {
	name string
	// The JVM splits its own variables and honours quotes. Kafka's scripts split theirs at blanks.
	hasQuotes bool
}{
	{"JAVA_TOOL_OPTIONS", true}, {"JDK_JAVA_OPTIONS", true},
	{"KAFKA_HEAP_OPTS", false}, {"KAFKA_JVM_PERFORMANCE_OPTS", false}, {"KAFKA_GC_LOG_OPTS", false},
	{"KAFKA_JMX_OPTS", false}, {"KAFKA_LOG4J_OPTS", false}, {"KAFKA_OPTS", false},
	{"EXTRA_ARGS", false}, {"_JAVA_OPTIONS", true},
}

// Properties are Java system properties, by name.
type Properties map[string]Property

// Property is the value of a system property, and the variable that defines it.
type Property struct{ Value, Variable string }

// Read returns the properties that the -Dname=value options of an environment define.
func Read(getenv func(name string) string) Properties {
	p := Properties{"file.separator": {Value: "/"}, "java.io.tmpdir": {Value: "/tmp"}}
	dir, _ := os.Getwd() // without it ${user.dir} is undefined
	for name, value := range map[string]string{
		"user.dir": dir, "user.home": getenv("HOME"), "user.name": getenv("USER"),
	} {
		if value != "" {
			p[name] = Property{Value: value}
		}
	}
	for _, v := range variables {
		// A compose file's "- KAFKA_OPTS='...'" and docker's --env-file leave the quotes in the value.
		options := strings.Fields(unquote(getenv(v.name)))
		if v.hasQuotes {
			options = splitQuoted(getenv(v.name))
		}
		for _, option := range options {
			if definition, ok := strings.CutPrefix(option, "-D"); ok {
				name, value, _ := strings.Cut(definition, "=")
				p[name] = Property{value, v.name}
			}
		}
	}
	return p
}

func (p Properties) lookup(name string) (string, bool) {
	property, ok := p[name]
	return property.Value, ok
}

// unquote removes one pair of quotes around all of s.
func unquote(s string) string {
	s = strings.TrimSpace(s)
	if n := len(s); n >= 2 && (s[0] == '"' || s[0] == '\'') && s[n-1] == s[0] {
		return s[1 : n-1]
	}
	return s
}

// splitQuoted splits at blanks outside quotes, and removes the quotes.
func splitQuoted(s string) (options []string) {
	var option strings.Builder
	var open rune
	for _, c := range s {
		switch {
		case open != 0 && c == open:
			open = 0
		case open == 0 && (c == '"' || c == '\''):
			open = c
		case open == 0 && c <= ' ':
			options = append(options, option.String())
			option.Reset()
		default:
			option.WriteRune(c)
		}
	}
	return append(options, option.String())
}

// checkTLS returns an error for each property that restricts the clients of a TLS listener in
// Java, and would have no effect here.
func (p Properties) checkTLS(cfg *config.Config) error {
	var errs []error
	for _, l := range cfg.Listeners {
		if !cfg.Protocol(l.Name).TLS() {
			continue
		}
		s := cfg.TLSSettings(l.Name, config.Dynamic{})
		verifies := !strings.EqualFold(s["ssl.client.auth"], "none")
		hasTrust := cmp.Or(s["ssl.truststore.location"], s["ssl.truststore.certificates"]) != ""
		reject := func(name, advice string) {
			if value := p[name].Value; value != "" && !strings.EqualFold(value, "false") {
				errs = append(errs, fmt.Errorf("%s: -D%s would have no effect on listener %s; %s",
					p[name].Variable, name, l.Name, advice))
			}
		}
		if verifies && !hasTrust {
			reject("javax.net.ssl.trustStore", "set ssl.truststore.location")
		}
		if verifies {
			reject("com.sun.net.ssl.checkRevocation", "Lockstep does not check certificate revocation")
		}
		if s["ssl.cipher.suites"] == "" {
			reject("jdk.tls.server.cipherSuites", "set ssl.cipher.suites")
		}
	}
	return errors.Join(errs...)
}
