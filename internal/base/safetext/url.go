package safetext

import "strings"

// Hidden stands in place of a secret, as in Kafka's log.
const Hidden = "[hidden]"

// HideURLSecrets hides the user information and the query of every HTTP URL in text. Both can
// hold a password or an API key. The URL need not be valid: errors quote invalid ones.
func HideURLSecrets(text string) string {
	var out strings.Builder
	for {
		scheme := strings.Index(text, "://")
		if scheme < 0 {
			if out.Len() == 0 {
				return text
			}
			return out.String() + text
		}
		head, rest := text[:scheme+len("://")], text[scheme+len("://"):]
		out.WriteString(head)
		if name := strings.ToLower(head[max(0, scheme-len("https")):scheme]); name != "https" &&
			!strings.HasSuffix(name, "http") {
			text = rest
			continue
		}
		end := strings.IndexAny(rest, " \t\r\n\"")
		if end < 0 {
			end = len(rest)
		}
		url := strings.TrimRight(rest[:end], `:,.;)\`) // of the sentence, or of JSON's \"
		out.WriteString(withoutSecrets(url))
		text = rest[len(url):]
	}
}

// withoutSecrets takes a URL without its scheme. A password may contain an unescaped "@", "/" or
// "?", and a query may contain "@", so both readings of such a URL are hidden.
func withoutSecrets(url string) string {
	at, query := strings.LastIndexByte(url, '@'), strings.IndexByte(url, '?')
	if query >= 0 && query < at {
		return Hidden
	}
	if query >= 0 {
		url = url[:query+1] + Hidden
	}
	if at >= 0 {
		url = Hidden + url[at:]
	}
	return url
}
