package certificates

import (
	"crypto/tls"
	"fmt"
	"strings"
)

// versions are the protocols that are spoken here. Older ones have been broken.
var versions = map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}

// configOf is how both sides speak: ssl.enabled.protocols and ssl.cipher.suites.
func configOf(settings map[string]string) (*tls.Config, error) {
	c := &tls.Config{DynamicRecordSizingDisabled: true}
	for _, name := range split(settings[enabledProtocols]) {
		v := versions[name]
		if v == 0 {
			continue
		}
		if c.MinVersion == 0 || v < c.MinVersion {
			c.MinVersion = v
		}
		c.MaxVersion = max(c.MaxVersion, v)
	}
	if c.MaxVersion == 0 {
		if settings[enabledProtocols] != "" {
			return nil, fmt.Errorf("%s: %s has neither TLSv1.2 nor TLSv1.3", enabledProtocols, settings[enabledProtocols])
		}
		c.MinVersion, c.MaxVersion = tls.VersionTLS12, tls.VersionTLS13
	}
	return c, chooseSuites(c, settings[cipherSuites])
}

// chooseSuites keeps to the suites that are named. Those of TLS 1.3 cannot be chosen one by one: they
// are on if one of them is named.
func chooseSuites(c *tls.Config, names string) error {
	if names == "" {
		return nil
	}
	has13 := false
	for _, name := range split(names) {
		for _, s := range append(tls.CipherSuites(), tls.InsecureCipherSuites()...) {
			if s.Name != name {
				continue
			}
			if s.SupportedVersions[0] == tls.VersionTLS13 {
				has13 = true
			} else {
				c.CipherSuites = append(c.CipherSuites, s.ID)
			}
		}
	}
	if !has13 {
		c.MaxVersion = min(c.MaxVersion, tls.VersionTLS12)
	}
	if len(c.CipherSuites) == 0 {
		c.MinVersion = max(c.MinVersion, tls.VersionTLS13)
	}
	if c.MinVersion > c.MaxVersion {
		return fmt.Errorf("%s: none of %s is a supported suite of an enabled protocol", cipherSuites, names)
	}
	return nil
}

// split takes a list apart at its commas.
func split(list string) (items []string) {
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
