package wire

import (
	"bytes"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrorResponse returns a response that has only a top-level error code, and the message if the
// version has a field for it. It returns nil if the version has no top-level error code.
func ErrorResponse(key, version, code int16, message string) kmsg.Response {
	resp := kmsg.ResponseForKey(key)
	resp.SetVersion(version)
	codeField, messageField := errorFields(resp)
	if codeField == nil {
		return nil
	}
	success := resp.AppendTo(nil)
	if *codeField = code; bytes.Equal(success, resp.AppendTo(nil)) {
		return nil // only other versions have the field
	}
	if messageField != nil {
		*messageField = &message
	}
	return resp
}
