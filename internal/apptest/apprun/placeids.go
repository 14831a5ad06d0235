package apprun

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// A record of a real topic has no placeholder. The id then replaces the texts that identify the
// record, so that the application treats it as new, and passes the id on. A replacement keeps the
// form of the text. In a value that is not JSON it also keeps the length, which the format may record.

var (
	uuidText = regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	// idField is a JSON field such as id, order_id or orderId, with a string or a whole number.
	idField = regexp.MustCompile(
		`"((?:[\w-]*[_-])?(?:id|ID|uuid)|\w*[a-z]I[dD])"(\s*:\s*)("[^"\\]+"|\d+\b)`)
	prefixed = regexp.MustCompile(`^([A-Za-z]+[-_:]).*\d`) // such as ORD-2026-18
)

const idHeader = "lockstep-id"

// placer puts placeholders into the samples of one file.
type placer struct {
	// isShared has the id fields, and the UUIDs, with a value that several samples have. Those name
	// something else, such as a shop.
	isShared map[string]bool
	places   []string // in words
}

// placeIDs adds placeholders to the samples without one, and returns where it has put them.
func placeIDs(all []sample) (places []string) {
	p, firstIn := placer{isShared: map[string]bool{}}, map[[2]string]int{}
	for i, t := range all {
		see := func(name, value string) {
			if first, isSeen := firstIn[[2]string{name, value}]; !isSeen {
				firstIn[[2]string{name, value}] = i
			} else if first != i {
				p.isShared[name] = true
			}
		}
		for _, field := range idField.FindAllStringSubmatch(t.value, -1) {
			see(field[1], field[3])
		}
		for _, uuid := range uuidText.FindAllString(t.value, -1) {
			see(uuid, "")
		}
	}
	for i := range all {
		if !hasPlaceholder(all[i].text()) {
			p.place(&all[i])
		}
	}
	return p.places
}

func (p *placer) note(place string) {
	if !slices.Contains(p.places, place) {
		p.places = append(p.places, place)
	}
}

func (p *placer) place(t *sample) {
	key, original := t.keyText(), t.value
	placeholder := placeholderFor(key)
	isRepeated := false // the value has the key
	if json.Valid([]byte(t.value)) {
		isRepeated = p.placeInJSON(t, key)
	} else if fitted := fit(key); fitted != "" && strings.Contains(t.value, key) {
		t.value, placeholder, isRepeated = strings.ReplaceAll(t.value, key, fitted), fitted, true
	}
	t.value = uuidText.ReplaceAllStringFunc(t.value, func(uuid string) string {
		if p.isShared[uuid] {
			return uuid
		}
		p.note("each unique UUID")
		return uuidPlaceholder
	})
	if key != "" && key != *t.key { // the key records the length of its text
		placeholder = fit(key)
	}
	switch {
	case key != "" && placeholder != "" && (isRepeated || t.value == original):
		*t.key = strings.TrimSuffix(*t.key, key) + placeholder
		p.note("the key")
	case t.value == original:
		t.headers = append(t.headers, idHeader, idPlaceholder)
		p.note("the new header " + idHeader + ", which the application must copy")
	}
}

// placeInJSON replaces the unique id fields and the copies of the key. It reports whether there
// was such a copy.
func (p *placer) placeInJSON(t *sample, key string) (hasKey bool) {
	t.value = idField.ReplaceAllStringFunc(t.value, func(text string) string {
		m := idField.FindStringSubmatch(text)
		name, old := m[1], strings.Trim(m[3], `"`)
		if p.isShared[name] && old != key {
			return text
		}
		p.note("the field " + name)
		hasKey = hasKey || old == key
		return `"` + name + `"` + m[2] + strings.Replace(m[3], old, placeholderFor(old), 1)
	})
	if quoted := `"` + key + `"`; key != "" {
		hasKey = hasKey || strings.Contains(t.value, quoted)
		t.value = strings.ReplaceAll(t.value, quoted, `"`+placeholderFor(key)+`"`)
	}
	return hasKey
}

// keyText returns the key if it is text, or the string with which a key of Avro or Protobuf ends.
func (t *sample) keyText() string {
	isBinary := func(r rune) bool { return r == unicode.ReplacementChar || !unicode.IsPrint(r) }
	if t.key == nil {
		return ""
	}
	for key, i := *t.key, 0; i < len(key); i++ {
		size := len(key) - i
		hasLength := i == 0 || int(key[i-1]) == size || int(key[i-1]) == 2*size
		if hasLength && !strings.ContainsFunc(key[i:], isBinary) {
			return key[i:]
		}
	}
	return ""
}

// placeholderFor returns a placeholder with the form of a text.
func placeholderFor(old string) string {
	switch m := prefixed.FindStringSubmatch(old); {
	case numberText.FindString(old) == old:
		return numberPlaceholder
	case uuidText.FindString(old) == old:
		return uuidPlaceholder
	case m != nil:
		return m[1] + numberPlaceholder
	}
	return idPlaceholder
}

// fit returns a placeholder with the length of a text, or "" if that is too short. It is never a
// number, because a digit may follow it in binary data.
func fit(old string) string {
	padding := len(old) - len(id(1).String())
	switch {
	case old != "" && uuidText.FindString(old) == old:
		return uuidPlaceholder
	case padding < 0:
		return ""
	}
	return idPlaceholder + strings.Repeat("_", padding)
}
