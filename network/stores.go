package network

// StoreValidator is a Securer that can check new key and trust stores before they replace the
// ones in use.
type StoreValidator interface {
	// ValidateStores reads the stores that settings name, and reports why they must not replace
	// those that Secure has read for that name. done runs on the loop, in a later turn.
	ValidateStores(name string, settings map[string]string, done func(error))
}
