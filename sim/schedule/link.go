package schedule

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"strings"
)

// linkMark begins the fragment of a link that holds a schedule.
const linkMark = "#s="

// longestLinked is how much text a link may hold, in bytes: a few letters can stand for any number of them.
const longestLinked = 1 << 20

// IsLink reports whether a text is a link with a schedule, not the name of a file.
func IsLink(text string) bool { return strings.Contains(text, linkMark) }

// Link is the fragment of a link that holds the schedule. The page opens it behind its own address, and "lockstep replay" takes it
// with or without one.
func (s *Schedule) Link() string { return LinkOf(s.Short()) }

// LinkOf is Link of a schedule's text, which may have notes.
func LinkOf(text string) string {
	var b bytes.Buffer
	w, err := flate.NewWriter(&b, flate.BestCompression)
	if err == nil {
		_, err = w.Write([]byte(text))
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		panic(err) // a buffer takes everything
	}
	return linkMark + base64.RawURLEncoding.EncodeToString(b.Bytes())
}

// ParseLink reads the schedule in a link.
func ParseLink(link string) (*Schedule, error) {
	text, err := LinkedText(link)
	if err != nil {
		return nil, err
	}
	return ParseSchedule(text)
}

// LinkedText is the text of the schedule in a link, with its notes. What follows the link, such as
// a full stop, means nothing. Mail programs break long links into lines: then it goes on in the next
// one.
func LinkedText(link string) (string, error) {
	_, rest, ok := strings.Cut(link, linkMark)
	if !ok {
		return "", errors.New("the link contains no schedule")
	}
	text, err := unpack(letters(rest, ""))
	if err == nil || err == errTooLong {
		return text, err
	}
	for _, all := range []string{rest, strings.TrimPrefix(rest, "3D")} { // some mails have =3D for =
		if text, err := unpack(letters(all, " \t\r\n>=")); err == nil {
			return text, nil
		}
	}
	return "", err
}

// letters are those at the start of a text of which a link can be made, without what may be among
// them.
func letters(text, among string) string {
	var b strings.Builder
	for _, c := range []byte(text) {
		switch {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '-', c == '_':
			b.WriteByte(c)
		case strings.IndexByte(among, c) < 0:
			return b.String()
		}
	}
	return b.String()
}

var errTooLong = fmt.Errorf("the link contains more than %d bytes, the limit for a schedule", longestLinked)

// unpack reads what Link packed, up to its end: letters after that mean nothing.
func unpack(packed string) (string, error) {
	if len(packed)%4 == 1 {
		packed = packed[:len(packed)-1] // no link ends so
	}
	b, err := base64.RawURLEncoding.DecodeString(packed)
	if err != nil {
		return "", fmt.Errorf("the link is corrupt or truncated: %w", err)
	}
	text, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(b)), longestLinked+1))
	switch {
	case err != nil:
		return "", fmt.Errorf("the link is corrupt or truncated: %w", err)
	case len(text) > longestLinked:
		return "", errTooLong
	}
	return string(text), nil
}
