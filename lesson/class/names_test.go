package class

import (
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/internal/base/textfile"
)

func TestNamesAreReadAsProgramsSaveThem(t *testing.T) {
	want := []string{"Müller, Anna", "Ben O'Neil", `Cem "CJ" Öz`}
	quoted := "\"Müller, Anna\"\nBen O'Neil\n\"Cem \"\"CJ\"\" Öz\"\n"
	plain := "Müller, Anna\nBen O'Neil\nCem \"CJ\" Öz\n"
	wide := "\xff\xfe"
	for _, r := range plain {
		wide += string([]byte{byte(r), byte(r >> 8)})
	}
	for name, text := range map[string]string{
		"typed":                 plain,
		"quoted":                quoted,
		"CRLF and a BOM":        "\ufeff" + strings.ReplaceAll(quoted, "\n", "\r\n"),
		"CR":                    strings.ReplaceAll(plain, "\n", "\r"),
		"UTF-16":                wide,
		"Windows-1252":          strings.NewReplacer("ü", "\xfc", "Ö", "\xd6").Replace(plain),
		"a header":              "Name\n" + plain,
		"a title and a header":  "Class 10b;;\n;;\nName;Mail;\n\"Müller, Anna\";a@x;\nBen O'Neil;b@x;\nCem \"CJ\" Öz;;\n",
		"another column":        "Nr,Student,Mark\n1,\"Müller, Anna\",\n2,Ben O'Neil,\n3,\"Cem \"\"CJ\"\" Öz\",\n",
		"empty cells":           "Müller, Anna;;\nBen O'Neil;;\nCem \"CJ\" Öz;;\n",
		"empty cells, commas":   "\"Müller, Anna\",,\nBen O'Neil,,\n\"Cem \"\"CJ\"\" Öz\",,\n",
		"tabs":                  "Name\tMail\nMüller, Anna\ta@x\nBen O'Neil\tb@x\nCem \"CJ\" Öz\t\n",
		"sep=, and empty lines": "sep=;\n\n" + strings.ReplaceAll(plain, "\n", "\n\n"),
		"no last line end":      strings.TrimSpace(plain),
	} {
		if names, err := ReadNames(textfile.Decode([]byte(text))); err != nil || !slices.Equal(names, want) {
			t.Errorf("%s: %q, %v", name, names, err)
		}
	}
}

func TestNamesInTwoColumnsAreOne(t *testing.T) {
	want := []string{"Anna Müller", "Cem"}
	for _, text := range []string{
		"First name,Last name,Email address\nAnna,Müller,a@x.example\nCem,,\n",
		"Nr;Name;Vorname\n1;Müller;Anna\n2;;Cem\n",
		"Last name;First name\nMüller;Anna\n;Cem\n",
		"First name,Last name,Remark\nAnna,Müller,a;b\nCem,,\n",
		"Nombre\tApellidos\nAnna\tMüller\nCem\t\n",
	} {
		if names, err := ReadNames(text); err != nil || !slices.Equal(names, want) {
			t.Errorf("%q: %q, %v", text, names, err)
		}
	}
}

func TestAListThatCouldMeanTwoThingsIsAsked(t *testing.T) {
	if _, err := ReadNames("Anna;Müller\nBen;Öz\n"); err == nil || !strings.HasPrefix(err.Error(), "line 1 has 2 cells") {
		t.Error(err)
	}
	if _, err := ReadNames("Name\n\n;;\n"); err == nil {
		t.Error("a list without names is taken")
	}
}

func TestExportsOfCanvasAndMoodleGiveWholeNames(t *testing.T) {
	for text, want := range map[string]string{
		"Student,ID,Section,Quiz (5)\n,,,Manual Posting\n    Points Possible,,,10.00\n" +
			"\"Stone, Ada\",101,A,9\n\"Student, Test\",102,A,\n": "Stone, Ada",
		"LastName,FirstName,ID,Section\n    Points Possible,,,\nStone,Ada,101,A\nStudent,Test,102,A\n": "Ada Stone",
		"Student;ID;Sektion\n    Möjliga poäng;;\nStone, Ada;101;A\n":                                  "Stone, Ada",
		"Student,ID\nPoints\u00a0Possible,\nAda Stone,1\nTotal,\n":                                     "Ada Stone",
		"name,canvas_user_id,login_id,group_name\nAda Stone,1,ada,A\n":                                 "Ada Stone",
		"user_id,first_name,last_name,email\n1,Ada,Stone,a@example.org\n":                              "Ada Stone",
		"Nombre,Apellido(s),\"Dirección de correo\",Grupos\nAda,Stone,a@example.org,A\n":               "Ada Stone",
		"Prénom,\"Nom de famille\",\"Adresse de courriel\"\nAda,Stone,a@example.org\n":                 "Ada Stone",
		"Имя,Фамилия,Группы\nAda,Stone,A\n":                                                            "Ada Stone",
		"Identifier,\"Full name\",Status\n\"Participant 1\",\"Ada Stone\",Submitted\n":                 "Ada Stone",
		"First name,Email\nAda,a@example.org\n":                                                        "Ada",
		"King, Martin, Jr.\n":                                                                          "King, Martin, Jr.",
	} {
		if names, err := ReadNames(text); err != nil || !slices.Equal(names, []string{want}) {
			t.Errorf("%q: %q, %v", text, names, err)
		}
	}
}

func TestUnknownHeaderIsRejected(t *testing.T) {
	for _, text := range []string{
		"Vardas,Pavardė\nAda,Stone\n",
		"uid, who\n1, Ada Stone\n",
		"Ada Stone, a@example.org\n",
		"First name,Pavardė\nAda,Stone\n",
		"Nombre,Primer apellido\nAda,Stone\n",
	} {
		if names, err := ReadNames(text); err == nil || !strings.Contains(err.Error(), headerAdvice) {
			t.Errorf("%q: %q, %v", text, names, err)
		}
	}
}
