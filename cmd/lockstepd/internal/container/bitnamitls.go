package container

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/textfile"
)

// clientAuthListener returns the LISTENER of KAFKA_TLS_LISTENER_CLIENT_AUTH.
func clientAuthListener(name string) (listener string, ok bool) {
	listener, hasPrefix := strings.CutPrefix(name, "KAFKA_TLS_")
	listener, hasSuffix := strings.CutSuffix(listener, "_CLIENT_AUTH")
	return listener, hasPrefix && hasSuffix
}

// readBitnamiClientAuth adds ssl.client.auth, for all listeners and for single ones.
func (l *loader) readBitnamiClientAuth(names []string) {
	for _, name := range names {
		switch listener, isListeners := clientAuthListener(name); {
		case l.Variables[name] == "":
		case name == "KAFKA_TLS_CLIENT_AUTH":
			l.set("ssl.client.auth", l.Variables[name], name)
		case isListeners:
			l.set(listenerPrefix(listener)+"ssl.client.auth", l.Variables[name], name)
		}
	}
}

// addBitnamiTLS adds the stores of bitnami's certs directory, where no key names others.
func (l *loader) addBitnamiTLS() {
	if len(l.listenersWith(config.SecurityProtocol.TLS)) == 0 {
		return
	}
	for i, p := range l.props {
		if strings.HasSuffix(p.Key, "store.location") {
			l.props[i].Value = l.relocate(p.Value)
		}
	}
	if l.isBitnami {
		l.setDefault("ssl.client.auth", "required")
	}
	kind := strings.ToUpper(cmp.Or(l.Variables["KAFKA_TLS_TYPE"], "JKS"))
	if kind != "JKS" && kind != "PEM" {
		l.failf("KAFKA_TLS_TYPE: %q is neither JKS nor PEM", kind)
		return
	}
	l.addBitnamiKeystore(kind)
	l.addBitnamiTruststore(kind)
	if password := l.Variables["KAFKA_CERTIFICATE_PASSWORD"]; password != "" {
		l.setDefault("ssl.key.password", password)
		for _, store := range []string{"ssl.keystore", "ssl.truststore"} {
			if !strings.EqualFold(l.value(store+".type"), "PEM") {
				l.setDefault(store+".password", password)
			}
		}
	}
}

func (l *loader) addBitnamiKeystore(kind string) {
	file := l.bitnamiFile("certs/kafka.keystore." + strings.ToLower(kind))
	if l.isSet("ssl.keystore.location") || l.isSet("ssl.keystore.key") || !exists(file) {
		isKeystore := func(p config.Property) bool { return strings.Contains(p.Key, "ssl.keystore.") }
		if l.isBitnami && !slices.ContainsFunc(l.props, isKeystore) {
			l.failf("a listener uses TLS: mount %s, or set %sSSL_KEYSTORE_LOCATION", file, bitnamiPrefix)
		}
		return
	}
	l.setDefault("ssl.keystore.type", kind)
	if kind == "JKS" {
		l.setDefault("ssl.keystore.location", file)
		return
	}
	for _, part := range [][2]string{
		{"ssl.keystore.certificate.chain", file},
		{"ssl.keystore.key", l.bitnamiFile("certs/kafka.keystore.key")},
	} {
		text, err := textfile.Read(part[1])
		l.errs = append(l.errs, err)
		l.setDefault(part[0], text)
	}
}

func (l *loader) addBitnamiTruststore(kind string) {
	const variable = "KAFKA_TLS_TRUSTSTORE_FILE"
	named := l.relocate(l.Variables[variable])
	if l.isSet("ssl.truststore.location") || l.isSet("ssl.truststore.certificates") {
		if named != "" && named != l.value("ssl.truststore.location") {
			l.failf("%s and the ssl.truststore keys name different stores; remove one", variable)
		}
		return
	}
	file := cmp.Or(named, l.bitnamiFile("certs/kafka.truststore."+strings.ToLower(kind)))
	// A missing store must be an error: without the key, any public CA could vouch for a client.
	verifies := l.isBitnami && !strings.EqualFold(l.value("ssl.client.auth"), "none")
	if named != "" || verifies || exists(file) {
		l.setDefault("ssl.truststore.type", kind)
		l.setDefault("ssl.truststore.location", file)
	}
}
