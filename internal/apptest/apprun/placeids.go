package apprun

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// A record of a real topic has no placeholder. The id then replaces the texts that identify the
// record, so that the application treats it as new, and passes the id on.

var (
	uuidText = regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	// idField is a JSON field such as id, order_id or orderId, with a string or a whole number.
	idField = regexp.MustCompile(
		`"((?:[\w-]*[_-])?(?:id|ID|uuid)|\w*[a-z]I[dD])"\s*:\s*("[^"\\]+"|\d+\b)`)
)

const idHeader = "lockstep-id"

// placeIDs adds placeholders to the samples without one, and returns where it has put them.
func placeIDs(all []sample) (places []string) {
	field := uniqueField(all)
	for i := range all {
		if t := &all[i]; !hasPlaceholder(t.text()) {
			if place := t.placeID(field); !slices.Contains(places, place) {
				places = append(places, place)
			}
		}
	}
	return places
}

// uniqueField returns the first id field of the first sample that has no value twice, or "".
func uniqueField(all []sample) string {
	for _, candidate := range idField.FindAllStringSubmatch(all[0].value, -1) {
		seen, count := map[string]bool{}, 0
		for _, t := range all {
			if from, to := findField(t.value, candidate[1]); to > 0 {
				seen[t.value[from:to]] = true
				count++
			}
		}
		if len(seen) == count {
			return candidate[1]
		}
	}
	return ""
}

// findField returns where the value of an id field is, with its quotes; 0, 0 if there is none.
func findField(value, name string) (from, to int) {
	for _, at := range idField.FindAllStringSubmatchIndex(value, -1) {
		if value[at[2]:at[3]] == name {
			return at[4], at[5]
		}
	}
	return 0, 0
}

// placeID keeps the length of a value that is not JSON, because its format may record lengths.
func (t *sample) placeID(field string) string {
	var places []string
	isJSON := json.Valid([]byte(t.value))
	key := t.textKey()
	isKeyInValue := len(key) >= len(id(1).String()) && strings.Contains(t.value, key) ||
		isJSON && key != "" && strings.Contains(t.value, `"`+key+`"`)
	if from, to := findField(t.value, field); isJSON && to > 0 {
		old := strings.Trim(t.value[from:to], `"`)
		t.value = t.value[:from] + strings.Replace(t.value[from:to], old, placeholderFor(old), 1) +
			t.value[to:]
		places, isKeyInValue = append(places, "the field "+field), isKeyInValue || key == old
	} else if old := uuidText.FindString(t.value); old != "" && old != key {
		t.value = strings.ReplaceAll(t.value, old, uuidPlaceholder)
		places = append(places, "the value's first UUID")
	}
	if isKeyInValue || key != "" && places == nil {
		t.replaceKey(key, isJSON)
		places = append(places, "the key")
	}
	if places == nil {
		t.headers = append(t.headers, idHeader, idPlaceholder)
		return "nothing, and is in the new header " + idHeader
	}
	return strings.Join(places, " and ")
}

// textKey returns the key if it is text, or else "".
func (t *sample) textKey() string {
	isBinary := func(r rune) bool { return r == unicode.ReplacementChar || !unicode.IsPrint(r) }
	if t.key == nil || strings.ContainsFunc(*t.key, isBinary) {
		return ""
	}
	return *t.key
}

// replaceKey replaces the key, and its copies in the value.
func (t *sample) replaceKey(old string, isJSON bool) {
	placeholder := placeholderFor(old)
	switch padding := len(old) - len(id(1).fill(placeholder)); {
	case isJSON:
		t.value = strings.ReplaceAll(t.value, `"`+old+`"`, `"`+placeholder+`"`)
	case padding >= 0:
		if placeholder == numberPlaceholder {
			placeholder = strings.Repeat("0", padding) + placeholder
		} else {
			placeholder += strings.Repeat("_", padding)
		}
		t.value = strings.ReplaceAll(t.value, old, placeholder)
	}
	t.key = &placeholder
}

// placeholderFor returns the placeholder with the form of a text.
func placeholderFor(old string) string {
	switch {
	case numberText.FindString(old) == old:
		return numberPlaceholder
	case uuidText.FindString(old) == old:
		return uuidPlaceholder
	}
	return idPlaceholder
}
