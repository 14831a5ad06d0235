package auth

import (
	"encoding/binary"
	"errors"

	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kbin"
)

var errPrincipalData = errors.New("auth: unreadable principal data")

// AppendPrincipalData appends a principal as the brokers of a cluster tell it each other (Kafka's DefaultPrincipalData, version 0). byToken
// says that a delegation token proved it.
func AppendPrincipalData(dst []byte, p Principal, byToken bool) []byte {
	dst = binary.BigEndian.AppendUint16(dst, 0)
	dst = kstring.AppendCompact(dst, p.Type)
	dst = kstring.AppendCompact(dst, p.Name)
	dst = kbin.AppendBool(dst, byToken)
	return append(dst, 0)
}

// ReadPrincipalData reads what AppendPrincipalData wrote.
func ReadPrincipalData(data []byte) (p Principal, byToken bool, err error) {
	r := kbin.Reader{Src: data}
	if r.Int16() != 0 {
		return p, false, errPrincipalData
	}
	p.Type, p.Name, byToken = r.CompactString(), r.CompactString(), r.Bool()
	for tags := r.Uvarint(); tags > 0 && r.Ok(); tags-- {
		r.Uvarint()
		r.Span(int(r.Uvarint()))
	}
	if !r.Ok() || len(r.Src) > 0 {
		return Principal{}, false, errPrincipalData
	}
	return p, byToken, nil
}
