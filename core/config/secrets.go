package config

import (
	"slices"
	"strings"

	"github.com/lockstep/lockstep/internal/base/safetext"
)

// secretWords are in the name of each key whose value is a secret, also of plugins' keys.
var secretWords = []string{
	"password", "passphrase", "secret", "jaas.config", "keystore.key", "auth.user.info",
	"access.key", "session.token", "sas.token", "account.key", "connection.string", "credentials.json",
}

// IsSecret reports whether the value of a key must not be shown or stored outside its file.
func IsSecret(key string) bool {
	key = strings.TrimSpace(key)
	for _, known := range []*Key{DescribedBroker(key), FindListenerKey(key)} {
		if known != nil {
			return known.Sensitive()
		}
	}
	dotted := strings.ReplaceAll(strings.ToLower(key), "_", ".") // of an environment variable
	return slices.ContainsFunc(secretWords, func(word string) bool {
		return strings.Contains(dotted, word)
	})
}

// Quotable is a malformed setting, such as "ssl.key.password:x", as a message may repeat it.
func Quotable(setting string) string {
	if end := strings.IndexAny(setting, "=: \t"); end > 0 && IsSecret(setting[:end]) {
		return setting[:end+1] + safetext.Hidden
	}
	return safetext.HideURLSecrets(setting)
}

// Shown is a value as clients may see it: nil for a secret, and a URL without its credentials.
func (k *Key) Shown(value *string) *string {
	switch {
	case k.Sensitive() || value == nil:
		return nil
	case strings.HasSuffix(k.Name, ".url"):
		url := safetext.HideURLSecrets(*value)
		return &url
	}
	return value
}

// secretKeyOf returns the key that a line of a properties file sets, if it is a broker's secret.
func secretKeyOf(line string) (key string, ok bool) {
	key, _ = cutKey(line)
	return key, IsKnown(key) && IsSecret(key)
}

// looksLikeKey reports whether a foreign key may be named. A secret that continues on the next line
// without a backslash makes a key of that line, and such a line has no dotted lower-case name.
// A secret is also part of the key when the "=" before it is missing.
func looksLikeKey(key string) bool {
	isOther := func(r rune) bool {
		return !('a' <= r && r <= 'z' || '0' <= r && r <= '9' || strings.ContainsRune("._-", r))
	}
	parts := strings.Split(key, ".")
	runsIntoValue := slices.ContainsFunc(BrokerKeys, func(k Key) bool {
		return k.Sensitive() && strings.HasPrefix(key, k.Name)
	})
	return !runsIntoValue && len(parts) > 1 &&
		!strings.ContainsFunc(parts[0], isOther) && !slices.Contains(parts, "")
}

// isCutPEM reports whether a PEM value lacks its last line, as when it was pasted into a properties
// file without a backslash at the end of each line.
func isCutPEM(value string) bool {
	return strings.HasPrefix(value, "-----BEGIN") && !strings.Contains(value, "-----END")
}
