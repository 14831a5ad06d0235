package timeline

import (
	"cmp"
	"reflect"

	"github.com/lockstep/lockstep/core/event"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// subject is the part of a request that an error code is about. Any field may be empty.
type subject struct {
	scope     scope
	name      string // of a topic, or of another element
	partition int32  // -1 if it is about none
}

// scope is a group or a transactional id.
type scope struct{ kind, id string }

func (s scope) String() string { return s.kind + " " + s.id }

// element is empty for a whole request, group or transaction.
func (s subject) element() string {
	if s.partition < 0 {
		return s.name
	}
	return event.Partition{Topic: s.name, Index: s.partition}.String()
}

// eachCode calls f with every error code of a call's response, also with 0. It skips the elements
// below a failed element: their codes repeat that error, or mean nothing.
//
// It uses reflection, because kmsg names these fields alike in all APIs.
func (l *logs) eachCode(c *call, f func(subject, int16)) {
	whole := subject{partition: -1}
	if c.Body != nil {
		whole = l.narrow(whole, reflect.ValueOf(c.Body).Elem())
	}
	l.walkCodes(reflect.ValueOf(c.response).Elem(), whole, f)
}

func (l *logs) walkCodes(v reflect.Value, s subject, f func(subject, int16)) {
	if field := v.FieldByName("ErrorCode"); field.IsValid() {
		code := field.Int()
		if ofAcks := v.FieldByName("AcknowledgeErrorCode"); ofAcks.IsValid() { // of ShareFetch
			code = cmp.Or(code, ofAcks.Int())
		}
		if f(s, int16(code)); code != 0 {
			return
		}
	}
	for i := range v.NumField() {
		field := v.Field(i)
		if field.Kind() != reflect.Slice || field.Type().Elem().Kind() != reflect.Struct {
			continue
		}
		for j := range field.Len() {
			l.walkCodes(field.Index(j), l.narrow(s, field.Index(j)), f)
		}
	}
}

// narrow adds the fields that identify a request, or an element of a response.
func (l *logs) narrow(s subject, v reflect.Value) subject {
	if id := stringField(v, "Group", "GroupID"); id != "" {
		s.scope = scope{"group", id}
	} else if id := stringField(v, "TransactionalID"); id != "" {
		s.scope = scope{"transactional id", id}
	}
	s.name = cmp.Or(stringField(v, "Topic", "CoordinatorKey", "Key", "ResourceName", "User",
		"Feature", "Dir"), s.name)
	if id := v.FieldByName("TopicID"); s.name == "" && id.IsValid() && !id.IsZero() {
		s.name = l.name("", id.Interface().([16]byte), 0).Topic
	}
	if index := v.FieldByName("Partition"); index.CanInt() {
		s.partition = int32(index.Int())
	}
	return s
}

// stringField returns the first of some fields that exists and is not empty.
func stringField(v reflect.Value, names ...string) string {
	for _, name := range names {
		if f := reflect.Indirect(v.FieldByName(name)); f.Kind() == reflect.String && f.Len() > 0 {
			return f.String()
		}
	}
	return ""
}

// isOfOneBroker reports whether success at another broker says nothing about an error.
func isOfOneBroker(api kmsg.Key, s subject) bool {
	switch api {
	case kmsg.Fetch, kmsg.ShareFetch, kmsg.ShareAcknowledge:
		return s.name == "" // about the session
	case kmsg.ApiVersions, kmsg.SASLHandshake, kmsg.SASLAuthenticate, kmsg.ListGroups,
		kmsg.ListTransactions, kmsg.DescribeLogDirs:
		return true
	}
	return false
}
