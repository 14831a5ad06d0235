// Package terminal parses the flags of both programs, and fits their help and their reports to the
// terminal's width. It also has the exit codes of lockstepd.
package terminal

import (
	"io"
	"os"
	"strconv"

	"github.com/lockstep/lockstep/internal/base/safetext"
	"golang.org/x/term"
)

// Is reports whether a reader or a writer is a terminal, or writes to one.
func Is(stream any) bool {
	if w, ok := stream.(io.Writer); ok {
		stream = safetext.Innermost(w)
	}
	file, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(file.Fd()))
}

// Columns is the width of the terminal under w, else $COLUMNS, else 0.
func Columns(w io.Writer) int {
	if file, ok := safetext.Innermost(w).(*os.File); ok {
		if width, _, err := term.GetSize(int(file.Fd())); err == nil && width > 0 {
			return width
		}
	}
	width, _ := strconv.Atoi(os.Getenv("COLUMNS"))
	return max(width, 0)
}
