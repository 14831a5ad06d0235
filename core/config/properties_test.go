package config

import "testing"

func TestSurrogatePairIsOneCharacter(t *testing.T) {
	for text, want := range map[string]string{
		`\uD842\uDFB7`:        "𠮷",
		`a\ud83d\ude00\u00e9`: "a😀é",
		"\\uD842\\\n \\uDFB7": "𠮷",
		`\uD842\u0041`:        "\uFFFDA",
		`\uDFB7\uD842`:        "\uFFFD\uFFFD",
		`\uD842uDFB7`:         "\uFFFDuDFB7",
	} {
		props, err := ParseProperties("file", text+"="+text)
		if err != nil || props[0].Key != want || props[0].Value != want {
			t.Errorf("%s: got %q, %v, want %q", text, props, err, want)
		}
	}
}
