package client

// responseCounts is how many responses all clients have received, by API key and version.
type responseCounts [][]int

func (c *responseCounts) count(key, version int16) {
	for len(*c) <= int(key) {
		*c = append(*c, nil)
	}
	versions := &(*c)[key]
	for len(*versions) <= int(version) {
		*versions = append(*versions, 0)
	}
	(*versions)[version]++
}

// Responses returns how many responses of an API and version the simulated clients have received.
func (a *Clients) Responses(key, version int16) int {
	if int(key) >= len(a.responses) || int(version) >= len(a.responses[key]) {
		return 0
	}
	return a.responses[key][version]
}
