package metaweight

import "github.com/lockstep/lockstep/core/metadata"

// The bytes of the parts of a registration, without their texts.
const (
	node      = 600 // with its session
	directory = 16 * copies
)

// OfBroker returns the bytes of a registration. The broker may cordon all its directories later.
func OfBroker(r *metadata.RegisterBrokerRecord) int64 {
	dirs := len(r.LogDirs) + max(len(r.LogDirs), len(r.CordonedLogDirs))
	bytes := ofNode(r.EndPoints, r.Features) + directory*int64(dirs)
	if r.Rack != nil {
		bytes += copies * int64(len(*r.Rack))
	}
	return bytes
}

// OfController returns the bytes of a registration.
func OfController(r *metadata.RegisterControllerRecord) int64 {
	return ofNode(r.EndPoints, r.Features)
}

func ofNode(endpoints []metadata.Endpoint, features []metadata.SupportedFeature) int64 {
	bytes := int64(node)
	for _, e := range endpoints {
		bytes += text(e.Name, e.Host)
	}
	for _, f := range features {
		bytes += text(f.Name)
	}
	return bytes
}

// OfNodes returns the bytes of all registrations, and counts each with at least the given least.
func OfNodes(img *metadata.Image, least int64) (bytes int64) {
	img.Brokers(func(b *metadata.Broker) bool {
		bytes += max(OfBroker(b.Record()), least)
		return true
	})
	img.Controllers(func(c *metadata.Controller) bool {
		bytes += max(OfController(c.Record()), least)
		return true
	})
	return bytes
}
