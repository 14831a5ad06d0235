package jaas

import (
	"errors"
	"maps"
	"reflect"
	"strings"
	"testing"
)

func lookup(name string) (string, bool) {
	value, ok := map[string]string{"pw": `s"3${x}`, "empty": ""}[name]
	return value, ok
}

// optionForms are options of a module in a file, with the value that Java 17 gives the option a.
var optionForms = map[string]string{
	`a="x"`:                       "x",
	"a\r\n=\r\n\tx.y-1_$":         "x.y-1_$",
	`"a"="x"`:                     "x",
	`a=""`:                        "",
	`a="p}w;{='"`:                 "p}w;{='",
	`a="http://h/*x*/"`:           "http://h/*x*/",
	`a="\"\\\n\t\q\u0041"`:        "\"\\\n\tqu0041",
	`a="\101\7\477\351"`:          "A\a'7é",
	`a="pässwörd𠮷"`:               "pässwörd𠮷",
	`a="old" a="new"`:             "new",
	"a=x // a=\"y\"; it's };\r":   "x",
	"a=x// y\n":                   "x",
	`/*/ a="y" **/ a/**/=/**/"x"`: "x",
	`a="<${pw}${/}>"`:             `<s"3${x}/>`,
	`a="${{pw}}${pw"`:             "${{pw}}${pw",
	`a="$pw${empty}"`:             "$pw",
}

func TestOptionsHaveJavasValues(t *testing.T) {
	for form, want := range optionForms {
		sections, err := ParseFile("S { M Required "+form+" ; };", lookup)
		if err != nil || !maps.Equal(sections[0].Modules[0].Options, map[string]string{"a": want}) {
			t.Errorf("%s: got %+v, %v, want %+v", form, sections, err, want)
		}
	}
}

func TestPropertyAcceptsUnquotedValuesAndExpandsNothing(t *testing.T) {
	modules, err := Parse(`M optional a=123 user_b@c=p!{w} c='"' d="${pw}"; /* x */ N sufficient;`)
	want := []Module{
		{"M", map[string]string{"a": "123", "user_b@c": "p!{w}", "c": `"`, "d": "${pw}"}},
		{"N", map[string]string{}},
	}
	if err != nil || !reflect.DeepEqual(modules, want) {
		t.Errorf("got %v, %v", modules, err)
	}
}

const file = `/* until March
KafkaServer { PlainLoginModule required user_a="old"; };
*/
outside.KafkaServer { PlainLoginModule required user_guest="g"; };
KafkaServer {
  com.example.PlainLoginModule required user_c="other";
  plain.PlainLoginModule required user_a="new";
  ScramLoginModule required username="s";
  org.apache.kafka.common.security.plain.PlainLoginModule required user_a="late" user_b="b";
};
Client { };
`

func TestSectionsAndModulesAreSeparate(t *testing.T) {
	for _, lineEnd := range []string{"\n", "\r\n", "\r"} {
		sections, err := ParseFile(strings.ReplaceAll(file, "\n", lineEnd), lookup)
		if err != nil || len(sections) != 3 {
			t.Fatal(sections, err)
		}
		s := sections[1]
		options, found := Options(s.Modules, Plain)
		want := map[string]string{"user_a": "new", "user_b": "b"}
		if s.Name != "KafkaServer" || s.Line != 5 || !found || !maps.Equal(options, want) {
			t.Errorf("%q: section %s at line %d has %v", lineEnd, s.Name, s.Line, options)
		}
		if _, found := Options(s.Modules, OAuthBearer); found {
			t.Error("found a module that is not in the section")
		}
	}
}

func TestErrorsGiveThePositionAndNoText(t *testing.T) {
	for text, want := range map[string]string{
		"S {\n M required a=\"s3cret;\n};":          "line 2, column 15: the quote is not closed",
		`S { M required a="s3cret\`:                 "column 18: the quote is not closed",
		`S { M required a=s3cret/x; };`:             "column 24: a / must be inside quotes",
		`S { M required; }; /* s3cret`:              "column 20: the comment has no closing",
		"S { M required\r\n #a=\"s3cret\"; };":      "line 2, column 2: # does not start a comment",
		`S { M s3cret; };`:                          "column 7: expected required, requisite",
		`S { M required a=my s3cret; };`:            "column 27: expected = after",
		`S { M required a=; };`:                     "expected a value",
		`S { M required a="s3cret" };`:              "expected ; after the module's options",
		`S { M required a="s3cret"; }`:              "expected ; after }",
		`S { M required a="s3cret";`:                "expected } at the end",
		`M required a="s3cret";`:                    "expected { after",
		`S { M required; }; };`:                     "expected a section name",
		"s3cret {};\ns3cret {};":                    "line 2, column 1: the section at line 1 has",
		`S { M required a="${s3cret}"; };`:          "column 18: the value refers to a ${property}",
		`S { M required s3cret="${empty}"; };`:      "the value is empty",
		`S { M required a="é"; ; M required a=b;};`: "column 23: expected the class name",
	} {
		_, err := ParseFile(text, lookup)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		} else if strings.Contains(err.Error(), "s3cret") {
			t.Errorf("the error quotes the text: %v", err)
		}
	}
}

// FuzzParse checks that both parsers end, that an error has a position, and that Format preserves
// whatever was parsed.
func FuzzParse(f *testing.F) {
	f.Add(file)
	for form := range optionForms {
		f.Add("M required " + form + ";")
		f.Add("S { M required " + form + "; };")
	}
	f.Fuzz(func(t *testing.T, text string) {
		modules, propertyErr := Parse(text)
		sections, fileErr := ParseFile(text, lookup)
		for _, err := range []error{propertyErr, fileErr} {
			var syntax *Error
			if err != nil && (!errors.As(err, &syntax) || syntax.Line < 1 || syntax.Column < 1) {
				t.Fatalf("an error without a position: %v", err)
			}
		}
		for _, s := range sections {
			modules = append(modules, s.Modules...)
		}
		if again, err := Parse(Format(modules...)); err != nil || !reflect.DeepEqual(again, modules) {
			t.Fatalf("%q was formatted and parsed as %q, %v", modules, again, err)
		}
	})
}
