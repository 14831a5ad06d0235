package main

import (
	"encoding/json"
	"os"

	"github.com/lockstep/lockstep/internal/lab"
)

// labs writes the labs' texts, so that the page shows them without waiting for the simulator.
func labs(file string) error {
	text, err := json.Marshal(lab.All())
	if err != nil {
		return err
	}
	return os.WriteFile(file, text, 0o644)
}
