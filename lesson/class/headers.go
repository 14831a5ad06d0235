package class

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// The column headers of rosters, as normalHeader writes them.
var (
	// wholeNames head a column with the whole name.
	wholeNames = []string{
		"student", "students", "student name", "full name", "fullname", "pupil", "learner",
		"first name / last name", "first name / surname", "nombre completo", "nom complet",
		"vollständiger name", "nome completo", "volledige naam", "imię i nazwisko",
		"schüler", "schülerin", "schüler/in", "schüler*in", "teilnehmer", "teilnehmerin",
		"élève", "étudiant", "alumno", "estudiante", "studente", "aluno", "leerling", "uczeń",
		"фио", "氏名", "姓名",
	}
	// anyNames head the whole name, or the part that no other column has.
	anyNames = []string{
		"name", "names", "nom", "nombre", "nome", "naam", "namn", "navn", "nimi", "jméno",
	}
	givenNames = []string{
		"first name", "firstname", "given name", "forename", "vorname", "prénom", "voornaam",
		"förnamn", "fornavn", "etunimi", "imię", "křestní jméno", "nombres", "primeiro nome",
		"имя", "ім'я", "adı", "keresztnév", "prenume", "όνομα", "名", "名字",
	}
	familyNames = []string{
		"last name", "lastname", "surname", "family name", "nachname", "familienname", "apellido",
		"apellidos", "cognome", "apelido", "sobrenome", "achternaam", "efternamn", "efternavn",
		"etternavn", "sukunimi", "nazwisko", "příjmení", "nom de famille", "cognoms", "último nome",
		"фамилия", "прізвище", "soyadı", "vezetéknév", "nume", "επίθετο", "姓", "姓氏",
	}
)

var (
	// notName matches headers of columns that hold no part of a name.
	notName = regexp.MustCompile(`mail|courriel|correo|\bid\b|^(nr|no|#)\.?$|user|login|benutzer|` +
		`anmelde|usuario|utilisateur|utente|gebruiker|group|grup|class|klasse|section|course|kurs|` +
		`team|grade|mark|note|nick|sortable|short|middle|preferred`)
	// mayBeName matches headers that may be a word for a part of a name.
	mayBeName = regexp.MustCompile(`\b(nom|nombres?|nome|first|last|given|family)\b|` +
		`name\b|naam|namn|navn|nimi|apel|cognom`)
)

// normalHeader makes Apellido(s), LAST_NAME and "Name:" comparable.
func normalHeader(cell string) string {
	cell = strings.NewReplacer("(s)", "", "_", " ", "-", " ").Replace(strings.ToLower(cell))
	return strings.Join(strings.Fields(strings.TrimRight(cell, ":* ")), " ")
}

// column is the index of the row's first cell that is one of the headers, or -1.
func (r *row) column(headers ...string) int {
	return slices.IndexFunc(r.cells, func(cell string) bool {
		return slices.Contains(headers, normalHeader(cell))
	})
}

// columns are those with names if the row is the header: the given name first, if there are two.
func (r *row) columns() []int {
	whole, name := r.column(wholeNames...), r.column(anyNames...)
	given, family := r.column(givenNames...), r.column(familyNames...)
	switch {
	case isTestStudent(r.whole):
		return nil
	case given >= 0 && family >= 0:
		return []int{given, family}
	case given >= 0 && name >= 0:
		return []int{given, name}
	case name >= 0 && family >= 0:
		return []int{name, family}
	case whole >= 0 && (name < 0 || whole < name):
		return []int{whole}
	case max(name, given, family) >= 0:
		return []int{max(name, given, family)} // there is only this one
	}
	return nil
}

// checkHeader rejects a header in which an unknown column may hold the rest of the name.
func (r *row) checkHeader(columns []int) error {
	known := normalHeader(r.cells[columns[0]])
	if len(columns) == 2 || slices.Contains(wholeNames, known) {
		return nil
	}
	for i, cell := range r.cells {
		other := normalHeader(cell)
		isKnown := notName.MatchString(other) || slices.Contains(wholeNames, other)
		if i == columns[0] || other == "" || isKnown {
			continue
		}
		if !slices.Contains(anyNames, known) || mayBeName.MatchString(other) {
			return fmt.Errorf("line %d: the header %q is unknown, and may be a part of the name: %s",
				r.line, cell, headerAdvice)
		}
	}
	return nil
}

const headerAdvice = `call the column with the names "Full name", ` +
	`or its two parts "First name" and "Last name"`

// pointsPossible is how Canvas labels the row with the maximum scores.
var pointsPossible = []string{
	"points possible", "puntos posibles", "points possibles", "mögliche punkte", "pontos possíveis",
}

// isCanvasRow reports whether Canvas has added the row to a gradebook with this header: the maximum
// scores, which are indented and have no ID in any language, or the test student. Teachers
// add a total.
func (r *row) isCanvasRow(header *row, name string) bool {
	id := header.column("id")
	hasNoID := id >= 0 && (id >= len(r.cells) || r.cells[id] == "")
	isIndented := strings.HasPrefix(strings.TrimPrefix(r.whole, `"`), "    ")
	return slices.Contains(pointsPossible, normalHeader(name)) || id >= 0 && isTestStudent(name) ||
		hasNoID && (isIndented || normalHeader(name) == "total")
}

func isTestStudent(name string) bool { return name == "Student, Test" || name == "Test Student" }
