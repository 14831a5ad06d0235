package schedule

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"strings"
	"testing"
)

// linkOf is a text as the page links to it.
func linkOf(text []byte) string {
	var b bytes.Buffer
	w, err := flate.NewWriter(&b, flate.BestCompression)
	if err == nil {
		_, err = w.Write(text)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		panic(err) // a buffer takes everything
	}
	return "https://example.org/page/" + linkMark + base64.RawURLEncoding.EncodeToString(b.Bytes())
}

func TestALinkHoldsTheSchedule(t *testing.T) {
	for seed := range uint64(50) {
		s := Draw(seed)
		s.Expected = Expected{Digest: "0123456789abcdef", Outcome: "P1"}
		link := linkOf([]byte(s.String()))
		again, err := ParseLink(link)
		if err != nil || again.String() != s.String() || !IsLink(link) {
			t.Fatalf("seed %d: %v", seed, err)
		}
	}
}

func TestLinksAreShortAndHoldTheSchedule(t *testing.T) {
	for seed := range uint64(50) {
		s := Draw(seed)
		link := s.Link()
		again, err := ParseLink("https://example.org/page/" + link)
		if err != nil || again.String() != s.String() {
			t.Fatalf("seed %d: %v\n%s\n%s", seed, err, s, s.Short())
		}
		if full := linkOf([]byte(s.String())); len(link) >= len(full) {
			t.Errorf("seed %d: %d letters of %d", seed, len(link), len(full))
		}
	}
}

func TestDamagedLinksAreRefused(t *testing.T) {
	link := linkOf([]byte(Draw(1).String()))
	for name, c := range map[string]struct{ link, want string }{
		"without a schedule": {"https://example.org/#top", "no schedule"},
		"cut short":          {link[:len(link)/2], "truncated"},
		"no base64":          {"#s=%%%", "corrupt"},
		"a bomb":             {linkOf(make([]byte, 100<<20)), "more than"},
	} {
		if _, err := ParseLink(c.link); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestALinkIsReadAsMailProgramsBreakIt(t *testing.T) {
	link := linkOf([]byte(Draw(1).String()))
	at := len(link) / 2
	for name, text := range map[string]string{
		"with a full stop":    "My answer: " + link + ".",
		"in angle brackets":   "<" + link + "> Regards, Ann",
		"in quotes":           `"` + link + `"`,
		"over two lines":      link[:at] + "\r\n" + link[at:] + "\r\nRegards\r\nAnn",
		"over quoted lines":   "> " + link[:at] + "\n> " + link[at:] + "\n> Regards",
		"as quoted-printable": strings.Replace(link[:at], "#s=", "#s=3D", 1) + "=\r\n" + link[at:] + "\r\n",
	} {
		if s, err := ParseLink(text); err != nil || s.String() != Draw(1).String() {
			t.Errorf("%s: %v", name, err)
		}
	}
}
