package sweep

import (
	_ "embed"
	"path"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

//go:embed errors.txt
var possibleErrors string

// checkErrors requires an error for a wrong request, and a cause for an error of a valid one.
func (x *exchange) checkErrors() string {
	if x.isWrong && x.code == 0 {
		return "returned no error for an invalid request"
	}
	if !x.isValid || x.Denied || x.isLate || x.isRepeated || !x.isSteady() ||
		x.now.node(x.Node).Offset != x.now.Offset ||
		slices.ContainsFunc(x.parts, func(p part) bool { return p.invalid }) {
		return ""
	}
	for _, r := range append(x.results, part{key: "the request", code: x.code}) {
		if r.code != 0 && !isPossible(x.Body.Key(), r.code) && !x.mayBeOfLaggingNode(r.code) {
			return "returned " + errorName(r.code) + " for " + r.key + ", which is valid"
		}
	}
	return ""
}

// mayBeOfLaggingNode reports whether a leader may have passed on the error of a transaction
// coordinator that has not heard of the topic yet. Producers retry it.
func (x *exchange) mayBeOfLaggingNode(code int16) bool {
	return x.Body.Key() == kmsg.Produce.Int16() && code == kerr.UnknownTopicOrPartition.Code &&
		x.Body.(*kmsg.ProduceRequest).TransactionID != nil &&
		slices.ContainsFunc(x.sent.Nodes, func(n Node) bool { return n.Offset < x.sent.Offset })
}

// isPossible reports whether errors.txt has an error for an API.
func isPossible(key, code int16) bool {
	api, got := wire.KeyName(key), errorName(code)
	for line := range strings.Lines(possibleErrors) {
		apis, errors, _ := strings.Cut(line, " ")
		if !matches(apis, api) {
			continue
		}
		for name := range strings.FieldsSeq(errors) {
			if matches(name, got) {
				return true
			}
		}
	}
	return false
}

func matches(pattern, name string) bool {
	if !strings.Contains(pattern, "*") {
		return pattern == name
	}
	ok, _ := path.Match(pattern, name)
	return ok
}
