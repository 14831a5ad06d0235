package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestUsersTextHasKafkasTerms(t *testing.T) {
	t.Chdir("../../..")
	findings, err := checkPaths([]string{"."}, replaced)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range findings {
		t.Error(f)
	}
}

func TestFindsWordsInUsersTextOnly(t *testing.T) {
	for _, c := range []struct{ path, source, want string }{
		{"a.md", "# Title\n\nNobody logs in to it. It goes\non.", "3 logs in to, 3 Nobody, 3 goes on"},
		{"a.md", "`login` [a](b.md#luck) --logins login=1 sasl.login.class\n```\nluck\n```", ""},
		{"a.md", "Connection refused. A login module. Troubleshooting. Logs in a directory.", ""},
		{"a.md", "Write it anew.\nRename the folder. <!-- wording: a quotation -->", "1 anew"},
		{"a.go", "package a\n// luck\nvar folder, b = \"refused\", \"a\\nfolder %s\"", "3 folder"},
		{"a.go", "package a\nvar a = `one\ntwo damaged`", "3 damaged"},
		{"a.go", "package a\nfunc f() { e := E{Note: \"no luck\"}; e.Note = \"no luck\" }", ""},
		{"page/src/a.tsx", "// by luck alone\nexport const tape = <p>Move the tape</p>;", "2 tape"},
		{"page/src/a.ts", "f(tape, luck);\nconst a = \"Other luck\";", "2 luck"},
		{"lesson/texts/a.txt", "\nThe broker stands still.", "2 stands still"},
	} {
		findings, err := checkFile(c.path, c.source, replaced)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range findings {
			got = append(got, fmt.Sprint(f.line, " ", f.word))
		}
		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s %q: found %q, want %q", c.path, c.source, got, c.want)
		}
	}
}
