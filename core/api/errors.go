package api

import (
	"slices"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kerr"
)

// messageOf is an error's text for a client.
func messageOf(err error) *string {
	if k, ok := err.(*kerr.Error); ok {
		return &k.Description
	}
	text := kstring.Message(err.Error())
	return &text
}

// codeAndWords are how an answer tells an error.
func codeAndWords(err error) (code int16, words *string) {
	if err != nil {
		words = messageOf(err)
	}
	return wire.Code(err), words
}

// messageBut is messageOf, but none for the errors for which Kafka has no words there.
func messageBut(err error, wordless ...*kerr.Error) *string {
	if slices.ContainsFunc(wordless, func(w *kerr.Error) bool { return err == w }) {
		return nil
	}
	return messageOf(err)
}

// refusedByACLs are the errors of a client without a right.
var refusedByACLs = []*kerr.Error{
	kerr.TopicAuthorizationFailed, kerr.GroupAuthorizationFailed, kerr.ClusterAuthorizationFailed,
}
