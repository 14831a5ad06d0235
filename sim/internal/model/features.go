package model

// Names of features.
const (
	MetadataVersion = "metadata.version"
	KRaftVersion    = "kraft.version"
	ELRVersion      = "eligible.leader.replicas.version"
)

// FeatureUpdate is one update of an UpdateFeatures request, with what the controller knows.
type FeatureUpdate struct {
	Name            string
	From, To        int16
	Downgrade       bool  // the request's upgrade type is a safe or an unsafe downgrade
	Min, Max        int16 // the levels that all registered nodes support
	MetadataVersion int16
}

// Refusal returns why the controller must reject the update; empty if it must accept it.
func (u FeatureUpdate) Refusal() string {
	switch {
	case u.To < u.Min || u.To > u.Max:
		return "a node does not support that level"
	case u.To < u.From && !u.Downgrade:
		return "the request does not allow a downgrade"
	case u.To < u.From && u.Name == KRaftVersion:
		return "dynamic voters cannot become static again"
	case u.To > u.From && u.Downgrade:
		return "the request allows only a downgrade"
	case u.Name == ELRVersion && u.To > 0 && u.MetadataVersion < 23:
		return "eligible leader replicas need metadata.version 4.0-IV1"
	}
	for level := u.From; u.Name == MetadataVersion && level > u.To; level-- {
		if changesRecords(level) {
			return "the downgrade would lose metadata"
		}
	}
	return ""
}

// changesRecords reports whether a level of metadata.version added a record or a field.
func changesRecords(level int16) bool {
	switch level {
	case 7, 8, 11, 13, 14, 15, 17, 23, 30, 32, 33:
		return true
	}
	return false
}
