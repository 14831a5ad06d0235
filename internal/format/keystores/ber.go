package keystores

import (
	"crypto/x509"
	"math"
)

// element is an ASN.1 value. encoding/asn1 reads only DER, but Bouncy Castle and NSS write PKCS12
// files with the indefinite lengths and split strings of BER.
//
// The accessors return a zero value for what is missing, so callers validate only what they use.
type element struct {
	tag      byte
	raw      []byte // with tag and length
	content  []byte // of a primitive value
	children []element
}

const (
	tagInteger  = 0x02
	tagOID      = 0x06
	tagSequence = 0x30
	constructed = 0x20

	maxDepth    = 32
	maxElements = 1 << 18
)

// parseBER parses the first value of data.
func parseBER(data []byte) (element, error) {
	budget := maxElements
	return parseElement(data, maxDepth, &budget)
}

func parseElement(data []byte, depth int, budget *int) (element, error) {
	*budget--
	header, size, ok := parseHeader(data)
	if !ok || depth == 0 || *budget < 0 {
		return element{}, errCorrupt
	}
	e, isIndefinite := element{tag: data[0]}, size < 0
	if !isIndefinite {
		data = data[:header+size]
	}
	if e.tag&constructed == 0 {
		e.raw, e.content = data, data[header:]
		return e, nil
	}
	at := header
	for isIndefinite || at < len(data) {
		child, err := parseElement(data[at:], depth-1, budget)
		if err != nil {
			return element{}, err
		}
		at += len(child.raw)
		if isIndefinite && child.tag == 0 {
			break
		}
		e.children = append(e.children, child)
	}
	e.raw = data[:at]
	return e, nil
}

// parseHeader returns the sizes of a value's header and content. The latter is -1 if indefinite.
func parseHeader(data []byte) (header, size int, ok bool) {
	if len(data) < 2 {
		return 0, 0, false
	}
	header, length := 2, uint64(data[1])
	if length == 0x80 {
		return header, -1, data[0]&constructed != 0
	}
	if length > 0x80 {
		header += int(length - 0x80)
		if header > 6 || header > len(data) {
			return 0, 0, false
		}
		length = 0
		for _, b := range data[2:header] {
			length = length<<8 | uint64(b)
		}
	}
	return header, int(length), length <= uint64(len(data)-header)
}

// at returns a descendant: at(1, 0) is the first child of the second child.
func (e element) at(path ...int) element {
	for _, i := range path {
		if i >= len(e.children) {
			return element{}
		}
		e = e.children[i]
	}
	return e
}

// bytes returns a string, with its parts joined.
func (e element) bytes() []byte {
	if e.tag&constructed == 0 {
		return e.content
	}
	var all []byte
	for _, part := range e.children {
		all = append(all, part.bytes()...)
	}
	return all
}

// int returns a non-negative integer, at most math.MaxInt32.
func (e element) int() int {
	if e.tag != tagInteger {
		return 0
	}
	var n int64
	for _, b := range e.content {
		n = min(n<<8|int64(b), math.MaxInt32)
	}
	return int(n)
}

// oid returns an object identifier in dotted form.
func (e element) oid() string {
	var oid x509.OID
	if e.tag != tagOID || oid.UnmarshalBinary(e.content) != nil {
		return ""
	}
	return oid.String()
}
