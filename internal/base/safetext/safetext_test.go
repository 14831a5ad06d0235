package safetext

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestLineEscapesWhatATerminalActsOn(t *testing.T) {
	for text, want := range map[string]string{
		"orders": "orders",
		"Zoë 李 שלום 👩\u200d💻 \ufffd": "Zoë 李 שלום 👩\u200d💻 \ufffd",
		"g\x1b[2J":       `g\u001b[2J`,
		"a\nb\tc\r":      `a\u000ab\u0009c\u000d`,
		"\u009b2J\x7f":   `\u009b2J\u007f`,
		"\xff\x9b":       `\xff\x9b`,
		"a\u202eb\u2028": `a\u202eb\u2028`,
	} {
		if got := Line(text); got != want {
			t.Errorf("Line(%q) = %s, want %s", text, got, want)
		}
	}
}

func TestWriterDoesNotDependOnWhereWritesEnd(t *testing.T) {
	pieces := []string{"a", "\n", "\t", "\x1b", "é", "李", "𠮷", "\u009b", "\xc2", "\x9b", "\xf0\xa0"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var text string
		for range random.IntN(8) {
			text += pieces[random.IntN(len(pieces))]
		}
		text += "\n"
		var whole, split strings.Builder
		NewWriter(&whole).Write([]byte(text))
		for w, rest := NewWriter(&split), text; rest != ""; {
			n := 1 + random.IntN(len(rest))
			w.Write([]byte(rest[:n]))
			rest = rest[n:]
		}
		plain := strings.NewReplacer("\n", "", "\t", "").Replace(split.String())
		if whole.String() != split.String() || !utf8.ValidString(plain) || Line(plain) != plain {
			t.Fatalf("%q is %q in one write and %q in several", text, &whole, &split)
		}
	}
}

func TestWriterKeepsTheMeaningOfJSON(t *testing.T) {
	const name = "a\x1b\u009b\x7f\u202e\\"
	var out strings.Builder
	if err := json.NewEncoder(NewWriter(&out)).Encode(name); err != nil {
		t.Fatal(err)
	}
	var got string
	if err := json.Unmarshal([]byte(out.String()), &got); err != nil || got != name {
		t.Errorf("%s is %q, %v", &out, got, err)
	}
}

func TestURLsLoseTheirSecrets(t *testing.T) {
	for text, want := range map[string]string{
		"https://idp/keys":                   "https://idp/keys",
		"A://:1,B://h:2 1@h:3":               "A://:1,B://h:2 1@h:3",
		`Get "https://u:pw@idp/k": refused`:  `Get "https://[hidden]@idp/k": refused`,
		"at HTTP://idp/k?key=pw: 503":        "at HTTP://idp/k?[hidden]: 503",
		"url=https://u:p/w@x@idp?a=b and on": "url=https://[hidden]@idp?[hidden] and on",
		"https://u:p?w@idp, http://t@b.":     "https://[hidden], http://[hidden]@b.",
	} {
		if got := HideURLSecrets(text); got != want || HideURLSecrets(got) != got {
			t.Errorf("%s becomes %s, want %s", text, got, want)
		}
	}
}
