// This module must have no requirement, not even for its tests: Go would raise an application's
// own versions to it. A go directive before 1.21 does not raise the application's directive.
module github.com/lockstep/lockstep/clients/go

go 1.18
