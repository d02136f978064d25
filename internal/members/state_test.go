package members

import "testing"

func TestTransitions(t *testing.T) {
	type input struct {
		State
		event
	}
	tested := map[input]bool{}
	for _, tt := range []struct {
		name  string
		state State
		event event
		want  State
	}{
		{"a new member looks for the others first", CutOff, connected, Starting},
		{"a new member takes its addresses after it has looked for the others", Starting, searched, Joined},
		{"a new member can lose its link before it has looked for the others", Starting, disconnected, CutOff},
		{"a member starts serving when it answers for its addresses", Joined, inPlace, Serving},
		{"a member that loses its link before it serves is cut off", Joined, disconnected, CutOff},
		{"a member that stops before it serves hands over its addresses", Joined, stop, Leaving},
		{"a serving member that loses its link is cut off", Serving, disconnected, CutOff},
		{"a serving member that stops hands over its addresses", Serving, stop, Leaving},
		{"a member whose link is back looks for the others first", CutOff, reconnected, Rejoining},
		{"a member that has found the others again waits until it can reach its neighbors", Rejoining, searched, Recovering},
		{"a member that loses its link while it looks for the others is cut off", Rejoining, disconnected, CutOff},
		{"a member that has recovered takes its addresses", Recovering, recovered, Joined},
		{"a member that loses its link while it recovers is cut off", Recovering, disconnected, CutOff},
		{"a new member that stops has nothing to hand over", Starting, stop, CutOff},
		{"a member that stops while it looks for the others has nothing to hand over", Rejoining, stop, CutOff},
		{"a member that stops while it recovers has nothing to hand over", Recovering, stop, CutOff},
	} {
		tested[input{tt.state, tt.event}] = true
		t.Run(tt.name, func(t *testing.T) {
			if got := tt.state.after(tt.event); got != tt.want {
				t.Errorf("%s, want %s", got, tt.want)
			}
		})
	}
	for state := CutOff; state <= Leaving; state++ {
		for event := connected; event <= stop; event++ {
			if got := state.after(event); got != state && !tested[input{state, event}] {
				t.Errorf("%s becomes %s after event %q, but no test case covers this transition", state, got, event)
			}
		}
	}
}
