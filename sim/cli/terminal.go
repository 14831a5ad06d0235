package cli

import (
	"io"
	"os"
	"strconv"

	"github.com/lockstep/lockstep/internal/safetext"
	"golang.org/x/term"
)

// terminalColumns is the width of the terminal under w, else $COLUMNS, else 0.
func terminalColumns(w io.Writer) int {
	if file, ok := safetext.Innermost(w).(*os.File); ok {
		if width, _, err := term.GetSize(int(file.Fd())); err == nil && width > 0 {
			return width
		}
	}
	width, _ := strconv.Atoi(os.Getenv("COLUMNS"))
	return max(width, 0)
}
