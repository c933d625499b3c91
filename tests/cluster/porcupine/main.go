// Checks histories with Porcupine. The input is a JSON object that maps each key to its operations,
// as linearizable.py defines them. The output maps each key to a verdict.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"os"

	"github.com/anishathalye/porcupine"
)

// Unlike a timeout, this limit gives the same verdict on every machine. It also bounds memory use.
var stepsMax = flag.Int("steps", 10_000_000, "leave a key undecided after this many valid steps")

type verdict struct {
	Result porcupine.CheckResult
	Steps  int
}

func check(ops []operation) verdict {
	history, swaps := prepare(ops)
	steps := 0
	model := porcupine.Model{
		Init: func() any { return register{value: absent} },
		Step: func(state, input, _ any) (bool, any) {
			next := state.(register)
			if steps == *stepsMax || !next.step(input.(operation), swaps) {
				return false, nil
			}
			steps++
			return true, next
		},
		Hash: func(state any) uint64 {
			r := state.(register)
			return uint64(r.puts)<<40 | uint64(r.creates)<<20 | uint64(r.deletes)
		},
	}
	if porcupine.CheckOperations(model, history) {
		return verdict{porcupine.Ok, steps}
	}
	if steps == *stepsMax {
		return verdict{porcupine.Unknown, steps}
	}
	return verdict{porcupine.Illegal, steps}
}

func main() {
	flag.Parse()
	var histories map[string][]operation
	if err := json.NewDecoder(os.Stdin).Decode(&histories); err != nil {
		log.Fatal(err)
	}
	verdicts := map[string]verdict{}
	for key, ops := range histories {
		verdicts[key] = check(ops)
	}
	if err := json.NewEncoder(os.Stdout).Encode(verdicts); err != nil {
		log.Fatal(err)
	}
}
