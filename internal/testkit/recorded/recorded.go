// Package recorded reads and writes the records in docs/records. A record holds what one command
// measured, with its build and hardware. The manual's measured pages are rendered from them.
package recorded

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strings"
)

// Read decodes a record.
func Read(file string, record any) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(data, record); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// Write replaces a record. An interruption does not leave it half written.
func Write(file string, record any) error {
	var data bytes.Buffer
	encoder := json.NewEncoder(&data)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(record); err != nil {
		return err
	}
	if info, err := os.Lstat(file); err == nil && !info.Mode().IsRegular() { // such as /dev/null
		return os.WriteFile(file, data.Bytes(), 0o644)
	}
	if err := os.WriteFile(file+".new", data.Bytes(), 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// CheckPage returns an error with the first line in which a page differs from the text that its
// record gives. With update, it writes that text instead.
func CheckPage(file, want string, update bool) error {
	if update {
		return os.WriteFile(file, []byte(want), 0o644)
	}
	stored, err := os.ReadFile(file)
	if err != nil || string(stored) == want {
		return err
	}
	has, wants := strings.SplitAfter(string(stored), "\n"), strings.SplitAfter(want, "\n")
	i := 0
	for has[i] == wants[i] { // only a last line lacks the newline, so i stays in range
		i++
	}
	return fmt.Errorf("%s:%d differs from its record; make pages renders it again\n has %q\nwant %q",
		file, i+1, has[i], wants[i])
}
