package safetext

import (
	"io"
	"sync"
	"unicode/utf8"
)

// Writer escapes what Line escapes, except line feeds and tabs. A program wraps its standard
// output and error in one, so that no message can carry an escape sequence to a terminal. JSON
// keeps its meaning. Several goroutines may write.
type Writer struct {
	to        io.Writer
	hidesURLs bool

	mu      sync.Mutex
	partial []byte // the start of a character that the next Write completes
	escaped []byte
}

// NewWriter returns a Writer that writes to w.
func NewWriter(w io.Writer) *Writer { return &Writer{to: w} }

// NewMessageWriter returns a Writer that also applies HideURLSecrets to each Write.
func NewMessageWriter(w io.Writer) *Writer { return &Writer{to: w, hidesURLs: true} }

// Write implements io.Writer.
func (w *Writer) Write(p []byte) (int, error) { return w.write(p, w.hidesURLs) }

// WriteKeepingURLs is Write for text whose URLs have no secrets, or are names.
func (w *Writer) WriteKeepingURLs(p []byte) (int, error) { return w.write(p, false) }

func (w *Writer) write(p []byte, hidesURLs bool) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	text := p
	if hidesURLs {
		text = []byte(HideURLSecrets(string(p)))
	}
	if len(w.partial) > 0 {
		text = append(w.partial, text...)
	}
	whole := wholeCharacters(text)
	w.escaped = appendEscaped(w.escaped[:0], text[:whole], true)
	w.partial = append([]byte(nil), text[whole:]...)
	if _, err := w.to.Write(w.escaped); err != nil {
		return 0, err
	}
	return len(p), nil
}

// wholeCharacters is the length of text without a last character that is cut off.
func wholeCharacters(text []byte) int {
	for at := len(text) - 1; at >= 0 && at > len(text)-utf8.UTFMax; at-- {
		if utf8.RuneStart(text[at]) && !utf8.FullRune(text[at:]) {
			return at
		}
	}
	return len(text)
}

// Unwrap returns the writer under w, for a progress line that needs its own escape sequences.
func (w *Writer) Unwrap() io.Writer { return w.to }

// Innermost follows the Unwrap methods of w to the writer that has none.
func Innermost(w io.Writer) io.Writer {
	for {
		wrapper, ok := w.(interface{ Unwrap() io.Writer })
		if !ok {
			return w
		}
		w = wrapper.Unwrap()
	}
}
