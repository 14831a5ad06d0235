package textfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTextIsReadAsEditorsSaveIt(t *testing.T) {
	for name, saved := range map[string]string{
		"UTF-8":                           "größe=1\n",
		"UTF-8 with a mark, as Notepad":   "\xef\xbb\xbfgröße=1\n",
		"UTF-16 LE, as PowerShell":        "\xff\xfeg\x00r\x00\xf6\x00\xdf\x00e\x00=\x001\x00\n\x00",
		"UTF-16 BE":                       "\xfe\xff\x00g\x00r\x00\xf6\x00\xdf\x00e\x00=\x001\x00\n",
		"Windows-1252, as an old program": "gr\xf6\xdfe=1\n",
	} {
		file := filepath.Join(t.TempDir(), "saved")
		if err := os.WriteFile(file, []byte(saved), 0o600); err != nil {
			t.Fatal(err)
		}
		if text, err := Read(file); err != nil || text != "größe=1\n" {
			t.Errorf("%s: %q, %v", name, text, err)
		}
	}
	if text := Decode(nil); text != "" {
		t.Errorf("an empty file has the text %q", text)
	}
}

func TestMissingFileIsAnError(t *testing.T) {
	if _, err := Read(filepath.Join(t.TempDir(), "none")); !os.IsNotExist(err) {
		t.Errorf("got %v", err)
	}
}
