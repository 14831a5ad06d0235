package core

import "github.com/lockstep/lockstep/core/internal/tier"

// RemoteMeasure is a broker's tiered storage in numbers.
type RemoteMeasure = tier.Meter

// RemoteTopicMeasure is the tiered storage of one topic on one broker.
type RemoteTopicMeasure = tier.TopicMeter
