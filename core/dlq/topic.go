package dlq

import (
	"errors"
	"fmt"
	"strings"
)

// The settings of dead-letter topics.
const (
	TopicName  = "errors.deadletterqueue.topic.name"                // of a group
	CopyRecord = "errors.deadletterqueue.copy.record.enable"        // of a group
	AutoCreate = "errors.deadletterqueue.auto.create.topics.enable" // of brokers
	NamePrefix = "errors.deadletterqueue.topic.name.prefix"         // of brokers
	Enable     = "errors.deadletterqueue.group.enable"              // of a topic
)

// errNoTopic is of a dead-letter topic that is being created.
var errNoTopic = errors.New("the dead-letter topic could not be created")

// topicOf is the name of a group's dead-letter topic. The error says which setting forbids to write there.
func (w *Writer) topicOf(group string) (string, error) {
	name := w.needs.GroupConfig(group, TopicName)
	prefix := w.needs.BrokerConfig(NamePrefix)
	exists := w.needs.Image().Topic(name) != nil
	switch {
	case name == "":
		return "", fmt.Errorf("%s is no longer set", TopicName)
	case strings.HasPrefix(name, "__"):
		return "", fmt.Errorf("%s is %s, but the name of a dead-letter topic must not begin with __", TopicName, name)
	case !strings.HasPrefix(name, prefix):
		return "", fmt.Errorf("%s is %s, but %s requires the prefix %s", TopicName, name, NamePrefix, prefix)
	case exists && w.needs.TopicConfig(name, Enable) != "true":
		return "", fmt.Errorf("topic %s does not have %s=true", name, Enable)
	case !exists && w.needs.BrokerConfig(AutoCreate) != "true":
		return "", fmt.Errorf("topic %s does not exist, and brokers do not have %s=true", name, AutoCreate)
	}
	return name, nil
}
