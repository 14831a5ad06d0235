package config

import (
	"fmt"
	"strings"
)

// warnMisread names lines of a file that do not mean what they seem to: java.util.Properties knows no comment behind a value, and of
// a key's values it takes the last. Values are not repeated, because they may be secrets.
func warnMisread(props []Property) (warnings []string) {
	latest := map[string]Property{} // by key
	for _, p := range props {
		file, line, isLine := strings.Cut(p.Origin, ":")
		if !isLine || isForeign(p.Key) {
			continue
		}
		if before, isThere := latest[p.Key]; isThere && before.Value != p.Value && strings.HasPrefix(before.Origin, file+":") {
			warnings = append(warnings, fmt.Sprintf("%s: %s is also set in line %s; line %s "+
				"takes effect", p.Origin, p.Key, strings.TrimPrefix(before.Origin, file+":"), line))
		}
		latest[p.Key] = p
		if isCutPEM(p.Value) {
			warnings = append(warnings, fmt.Sprintf("%s: the value of %s has no END line; "+
				"end each line of the PEM text but the last with a backslash", p.Origin, p.Key))
		}
		if hasComment(p) {
			warnings = append(warnings, fmt.Sprintf("%s: the value of %s includes the # and "+
				"the text after it; a comment needs a line of its own", p.Origin, p.Key))
		}
	}
	return warnings
}

// hasComment reports whether a value seems to end in a comment. Passwords have any characters, and what is no number is an error.
func hasComment(p Property) bool {
	k := FindBroker(p.Key)
	if k == nil {
		k = FindListenerKey(p.Key)
	}
	return k != nil && k.Type != Password && (strings.Contains(p.Value, " #") || strings.Contains(p.Value, "\t#"))
}
