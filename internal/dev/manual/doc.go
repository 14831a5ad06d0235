// Package manual has only tests: they check the links of the README and docs/, and run the
// README's commands.
package manual
