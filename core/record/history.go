package record

// history decompresses a block of snappy or lz4 in pieces. The libraries only decompress a block
// whole, and are faster, so they get each block that fits buf.
type history struct {
	buf      []byte
	end      int // of the output in buf
	window   int // the output that stays when buf is full
	hasSlid  bool
	block    []byte // what is not parsed yet
	current  sequence
	produced int  // by this block
	inPieces bool // no block goes to a library
}

// sequence is a literal, and then a copy of length bytes from offset bytes back.
type sequence struct {
	literal        []byte
	offset, length int
}

// historyStep is the least room that buf has after the window.
const historyStep = 128 << 10

func historySize(window int) int { return window + max(window/32, historyStep) }

func newHistory(window int) history {
	return history{buf: make([]byte, historySize(window)), window: window}
}

func (h *history) reset() { *h = history{buf: h.buf, window: h.window, inPieces: h.inPieces} }

func (h *history) setInPieces(is bool) { h.inPieces = is }

func (h *history) beginBlock(block []byte) { h.block, h.produced = block, 0 }

func (h *history) inBlock() bool {
	return len(h.block) > 0 || len(h.current.literal) > 0 || h.current.length > 0
}

// slide keeps only the last n bytes of the output.
func (h *history) slide(n int) {
	if h.end > n {
		h.end, h.hasSlid = copy(h.buf, h.buf[h.end-n:h.end]), true
	}
}

// expand returns the next piece of the block. cut parses the codec's sequences.
func (h *history) expand(cut func([]byte) (sequence, []byte, error)) (piece []byte, err error) {
	if h.end == len(h.buf) {
		h.slide(h.window)
	}
	from, s := h.end, &h.current
	for h.end < len(h.buf) && h.inBlock() && err == nil {
		switch {
		case len(s.literal) > 0:
			n := copy(h.buf[h.end:], s.literal)
			h.end, s.literal = h.end+n, s.literal[n:]
		case s.length == 0:
			*s, h.block, err = cut(h.block)
		case s.offset > h.end && h.hasSlid:
			err = errWindow
		case s.offset > h.end || s.offset == 0:
			err = errCodec
		default:
			h.repeat(s)
		}
	}
	h.produced += h.end - from
	return h.buf[from:h.end], err
}

// repeat makes as much of a copy as fits. A copy that overlaps its source doubles in each step.
func (h *history) repeat(s *sequence) {
	source, n := h.end-s.offset, min(s.length, len(h.buf)-h.end)
	for end := h.end + n; h.end < end; {
		h.end += copy(h.buf[h.end:end], h.buf[source:h.end])
	}
	s.length -= n
}
