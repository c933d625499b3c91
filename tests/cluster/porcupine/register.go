// The model of one S3 key. The key is initially absent, and all written values differ.
//
// A write with an unknown outcome takes effect at any time after it was sent, or never. The usual
// encoding, a call that never returns, doubles the search for each such write. Two cases avoid it:
//   - If a read returned its value, the write succeeded before that read ended.
//   - If no other operation names its value, the write is deferred. The register counts it, and
//     applies it only when a response cannot be explained otherwise. Deletes are deferred too.
package main

import (
	"math"

	"github.com/anishathalye/porcupine"
)

const (
	get, put, create, swap, remove = "GET", "PUT", "PUT if none", "PUT if match", "DELETE"
	ok, refused, notFound, unknown = "ok", "412", "404", "unknown"
	deferred                       = "deferred"
	absent, unnamed                = "absent", "the value of a deferred write"
)

type operation struct {
	Kind, Outcome, Value, Expected string
	Sent, Answered                 int64
}

// The earliest time of an event, by value.
type earliest map[string]int64

func (e earliest) add(value string, at int64) {
	if old, found := e[value]; !found || at < old {
		e[value] = at
	}
}

// Returns Porcupine's history, and when the first deferred swap of each value was sent.
func prepare(ops []operation) (history []porcupine.Operation, swaps earliest) {
	reads, swaps, expected := earliest{}, earliest{}, map[string]bool{}
	for _, op := range ops {
		expected[op.Expected] = true
		if op.Kind == get {
			reads.add(op.Value, op.Answered)
		}
	}
	for _, op := range ops {
		switch readAt, read := reads[op.Value]; {
		case op.Outcome != unknown:
		case op.Kind == remove || !read && !expected[op.Value]:
			op.Outcome, op.Answered = deferred, op.Sent
			if op.Kind == swap {
				swaps.add(op.Expected, op.Sent)
			}
		case read && readAt >= op.Sent:
			op.Outcome, op.Answered = ok, readAt
		default:
			op.Answered = math.MaxInt64
		}
		history = append(history, porcupine.Operation{Input: op, Call: op.Sent, Return: op.Answered})
	}
	return history, swaps
}

type register struct {
	value                  string
	puts, creates, deletes int   // deferred writes that have not been applied
	swapsBefore            int64 // deferred swaps that were sent before this time can be applied
}

// Applies the operation, and reports whether its response is possible.
func (r *register) step(op operation, swaps earliest) bool {
	if op.Outcome == deferred {
		switch op.Kind {
		case put:
			r.puts++
		case create:
			r.creates++
		case remove:
			r.deletes++
		case swap:
			r.swapsBefore = op.Sent + 1
		}
		return true
	}
	switch {
	case op.Outcome == notFound, op.Kind == get && op.Value == absent:
		return r.makeAbsent()
	case op.Kind == get:
		return r.value == op.Value
	case op.Outcome == refused:
		return r.value != absent && r.value != op.Expected || r.overwrite(swaps)
	case op.Kind == create && !r.makeAbsent(), op.Kind == swap && r.value != op.Expected:
		return op.Outcome == unknown
	}
	r.value = op.Value // absent for a delete
	return true
}

func (r *register) makeAbsent() bool {
	if r.value != absent && r.deletes > 0 {
		r.value = absent
		r.deletes--
	}
	return r.value == absent
}

// Applies a deferred write. Each case can replace those above it, so the first match is the best.
func (r *register) overwrite(swaps earliest) bool {
	switch sent, found := swaps[r.value]; {
	case found && sent < r.swapsBefore: // needs no count, because the old value never returns
	case r.value == absent && r.creates > 0:
		r.creates--
	case r.puts > 0:
		r.puts--
	case r.creates > 0 && r.makeAbsent():
		r.creates--
	default:
		return false
	}
	r.value = unnamed
	return true
}
