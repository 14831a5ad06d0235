package core

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lockstep/lockstep/core/api"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
	"github.com/twmb/franz-go/pkg/kerr"
)

// rejected reports that the controller did not take what this broker sent. That there is no controller yet is
// not worth a word.
func (b *Broker) rejected(what string, err error) {
	if errors.Is(err, kerr.NotController) {
		return
	}
	reason := err.Error()
	switch {
	case errors.Is(err, kerr.DuplicateBrokerRegistration):
		reason += " If that was this node before a crash, its session expires soon."
	case errors.Is(err, kerr.InvalidRegistration):
		reason += copiedDirectories(b.Image(), b.cfg.NodeID, b.dirs)
	case errors.Is(err, kerr.PolicyViolation):
		reason += " The active controller has no memory for it; see its log."
	case errors.Is(err, kerr.UnsupportedVersion) && b.Image().IsEmpty():
		return // which features the cluster runs is in the metadata that is still to come
	case errors.Is(err, kerr.UnsupportedVersion):
		reason += b.missingFeatures()
	}
	if refusal := new(*kerr.Error); !errors.As(err, refusal) {
		b.emit(event.ConnectionLost, "this broker's "+what+" did not reach the controller: "+reason)
		return
	}
	b.emit(event.ConnectionLost, "the controller rejected this broker's "+what+": "+reason)
}

// copiedDirectories names the log directories whose id another broker has registered.
func copiedDirectories(img *metadata.Image, self int32, dirs []*storage.LogDir) (text string) {
	img.Brokers(func(other *metadata.Broker) bool {
		for _, d := range dirs {
			if other.ID != self && slices.Contains(other.Dirs, d.ID) {
				text += fmt.Sprintf(" Log directory %s has directory.id %s, which broker %d has too.",
					d.Path, storage.JoinIDs([][16]byte{d.ID}), other.ID)
			}
		}
		return true
	})
	if text == "" {
		return ""
	}
	return text + " If this is a copy of that broker's disk, stop this node and start it with " +
		"empty log directories. If the disk has moved, restore the node.id that it had."
}

// missingFeatures tells of the cluster's features that this node does not have, as far as it knows the metadata.
func (b *Broker) missingFeatures() (told string) {
	supported := b.server.RegisteredFeatures()
	b.Image().Features(func(f metadata.Feature) bool {
		if !slices.ContainsFunc(supported, func(s metadata.SupportedFeature) bool {
			return s.Name == f.Name && s.Min <= f.Level && f.Level <= s.Max
		}) {
			told += fmt.Sprintf(", %s %d", f.Name, f.Level)
		}
		return true
	})
	if told != "" {
		told = " The cluster uses features that this node does not support: " + told[2:] +
			". Turn them off with kafka-features, --bootstrap-controller and downgrade --feature NAME=0."
	}
	return told
}

// sayUnserved tells which features of the cluster this broker does without, when that has changed.
func (b *Broker) sayUnserved(img *metadata.Image) {
	var told []string
	for _, f := range api.Unserved(b.cfg, img) {
		told = append(told, fmt.Sprintf("%s %d", f.Name, f.Level))
	}
	if note := strings.Join(told, ", "); note != b.unserved {
		b.unserved = note
		if note != "" {
			b.emit(event.FeaturesUnserved, note)
		}
	}
}
