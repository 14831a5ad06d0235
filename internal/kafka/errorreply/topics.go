package errorreply

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Topic is a topic as requests name it. The zero value stands for all topics.
type Topic struct {
	Name string
	ID   [16]byte // zero if the topic does not exist
}

// HasTopics reports whether the requests of an API can name a topic.
func HasTopics(api kmsg.Key) bool {
	return hasElement(reflect.ValueOf(Sample(api)).Elem(), func(element reflect.Value) bool {
		return element.FieldByName("Topic").IsValid() || element.FieldByName("TopicID").IsValid()
	})
}

// IsIn reports whether a request names the topic.
func (t Topic) IsIn(req kmsg.Request) bool {
	listTopicNames(req)
	return t == Topic{} || hasElement(reflect.ValueOf(req).Elem(), t.is)
}

// listTopicNames gives an old DeleteTopics the elements that newer versions have.
func listTopicNames(req kmsg.Request) {
	if r, ok := req.(*kmsg.DeleteTopicsRequest); ok && len(r.TopicNames) > 0 {
		for i := range r.TopicNames {
			r.Topics = append(r.Topics, kmsg.DeleteTopicsRequestTopic{Topic: &r.TopicNames[i]})
		}
		r.TopicNames = nil
	}
}

func hasElement(v reflect.Value, is func(reflect.Value) bool) bool {
	for i := range v.NumField() {
		field := v.Field(i)
		if !isStructs(field.Type()) || v.Type().Field(i).Name == "ForgottenTopics" {
			continue
		}
		for j := range field.Len() {
			if is(field.Index(j)) || hasElement(field.Index(j), is) {
				return true
			}
		}
	}
	return false
}

// is reports whether an element of a request or a response is about the topic.
func (t Topic) is(element reflect.Value) bool {
	name, id := reflect.Indirect(element.FieldByName("Topic")), element.FieldByName("TopicID")
	return t == Topic{} || name.IsValid() && name.String() == t.Name ||
		id.IsValid() && t.ID != [16]byte{} && id.Interface() == t.ID
}

// Fail fails a request for one topic. It returns the response, as New does, and the rest of the
// request, which the broker still has to handle. The rest is nil if the response is complete.
// Otherwise Merge joins the two responses.
func (t Topic) Fail(req kmsg.Request, code int16) (failed kmsg.Response, rest kmsg.Request) {
	listTopicNames(req)
	if failed = New(req, code); failed == nil || topicsOf(failed).Len() == 0 {
		return failed, nil // the code is about the whole request
	}
	failed, rest = New(t.filter(req, true), code), t.filter(req, false)
	switch r := rest.(type) {
	case *kmsg.MetadataRequest:
		return failed, rest // clients need the list of brokers in any case
	case *kmsg.ShareAcknowledgeRequest:
		return failed, rest // the broker must advance the session's epoch
	case *kmsg.ShareFetchRequest:
		if resp, ok := failed.(*kmsg.ShareFetchResponse); ok {
			return failed, t.failShareFetch(req.(*kmsg.ShareFetchRequest), resp)
		}
	case *kmsg.FetchRequest:
		// A fetch session would lack the failed partitions. And brokers return errors at once.
		r.SessionEpoch, r.MaxWaitMillis = -1, 0
	case *kmsg.DeleteTopicsRequest:
		for _, topic := range r.Topics {
			if topic.Topic != nil {
				r.TopicNames = append(r.TopicNames, *topic.Topic)
			}
		}
	}
	if topicsOf(rest).Len() == 0 {
		return failed, nil
	}
	return failed, rest
}

// Merge replaces the topic in the broker's response with the failed one.
func (t Topic) Merge(resp, failed kmsg.Response) {
	topics := topicsOf(resp)
	topics.Set(reflect.AppendSlice(t.elements(topics, false), topicsOf(failed)))
}

// filter copies a request with only the topic, or without it.
func (t Topic) filter(req kmsg.Request, keep bool) kmsg.Request {
	clone := kmsg.RequestForKey(req.Key())
	reflect.ValueOf(clone).Elem().Set(reflect.ValueOf(req).Elem())
	topicsOf(clone).Set(t.elements(topicsOf(req), keep))
	return clone
}

func (t Topic) elements(topics reflect.Value, keep bool) reflect.Value {
	kept := reflect.MakeSlice(topics.Type(), 0, topics.Len())
	for i := range topics.Len() {
		if t.is(topics.Index(i)) == keep {
			kept = reflect.Append(kept, topics.Index(i))
		}
	}
	return kept
}

// topicsOf is the top-level array of topics, which is empty if the message has none.
func topicsOf(message any) reflect.Value {
	if topics := reflect.ValueOf(message).Elem().FieldByName("Topics"); topics.IsValid() {
		return topics
	}
	return reflect.ValueOf([]struct{}{})
}
