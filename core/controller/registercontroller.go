package controller

import (
	"github.com/lockstep/lockstep/core/metadata"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// RegisterController records where another controller listens and which features it can run
// (KIP-919), so that an upgrade waits for it.
func (c *Controller) RegisterController(
	req *kmsg.ControllerRegistrationRequest, done func(*kmsg.ControllerRegistrationResponse),
) {
	switch {
	case !c.Active():
		done(registerControllerError(kerr.NotController))
		return
	case c.img.MetadataVersion() < metadata.VersionControllers:
		done(registerControllerError(kerr.UnsupportedVersion))
		return
	}
	r := &metadata.RegisterControllerRecord{
		ControllerID: req.ControllerID, IncarnationID: req.IncarnationID,
	}
	for _, l := range req.Listeners {
		at := metadata.Endpoint{Name: l.Name, Host: l.Host, Port: l.Port, Protocol: l.SecurityProtocol}
		r.EndPoints = append(r.EndPoints, at)
	}
	for _, f := range req.Features {
		can := metadata.SupportedFeature{
			Name: f.Name, Min: f.MinSupportedVersion, Max: f.MaxSupportedVersion,
		}
		r.Features = append(r.Features, can)
	}
	if err := c.admitController(r); err != nil {
		answer(c, nil, registerControllerError(err), registerControllerError, done)
		return
	}
	resp := kmsg.NewPtrControllerRegistrationResponse()
	answer(c, []metadata.Record{r}, resp, registerControllerError, done)
}

func registerControllerError(err *kerr.Error) *kmsg.ControllerRegistrationResponse {
	resp := kmsg.NewPtrControllerRegistrationResponse()
	resp.ErrorCode, resp.ErrorMessage = err.Code, &err.Description
	return resp
}
