package kafkatools

import (
	"bufio"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"pgregory.net/rapid"
)

func TestLinesDoNotDependOnWhereReadsEnd(t *testing.T) {
	const limit = 20 // above the buffer's size
	rapid.Check(t, func(t *rapid.T) {
		parts := rapid.SampledFrom([]string{"\r", "\n", "\xff", "a", "0123456789"})
		text := strings.Join(rapid.SliceOf(parts).Draw(t, "text"), "")
		var want, got []string
		for line := range strings.Lines(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)) {
			if line = strings.TrimSuffix(line, "\n"); len(line) > limit {
				line = errLineTooLong.Error()
			}
			want = append(want, line)
		}
		var input io.Reader = strings.NewReader(text)
		if rapid.Bool().Draw(t, "byte by byte") {
			input = iotest.OneByteReader(input)
		}
		reader := lineReader{input: bufio.NewReaderSize(input, 16), limit: limit}
		for line, err := reader.next(); err != io.EOF; line, err = reader.next() {
			if err != nil {
				line = []byte(err.Error())
			}
			got = append(got, string(line))
		}
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	})
}
