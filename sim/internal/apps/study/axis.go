package study

import (
	"errors"
	"fmt"
	"strings"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/scenario"
)

// MaxCells is how many cells a study has at most.
const MaxCells = 1000

// Axis is a key of the scenario that varies, and its values, as assignments have them.
type Axis = scenario.Axis

// ParseAxis reads an axis such as raft.election_timeout=60ms..120ms,120ms..240ms. Commas within
// brackets and quotes belong to a value. The error says what is wrong and what is wanted.
func ParseAxis(text string) (Axis, error) {
	key, list, ok := strings.Cut(text, "=")
	a := Axis{Key: strings.TrimSpace(key)}
	if !ok || a.Key == "" {
		return a, fmt.Errorf("%q has no values; want KEY=A,B, such as num_nodes=3,5", text)
	}
	values, err := split(list)
	for _, value := range values {
		if value = strings.TrimSpace(value); value == "" {
			return a, fmt.Errorf("%q has an empty value; want KEY=A,B, such as num_nodes=3,5", text)
		}
		a.Values = append(a.Values, value)
	}
	return a, err
}

// split cuts a list at its commas, but not within brackets and quotes.
func split(list string) (values []string, err error) {
	depth, quote, from := 0, rune(0), 0
	for i, c := range list {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '[' || c == '{':
			depth++
		case c == ']' || c == '}':
			if depth--; depth < 0 {
				return nil, errUnpaired(list)
			}
		case c == ',' && depth == 0:
			values = append(values, list[from:i])
			from = i + 1
		}
	}
	if depth != 0 || quote != 0 {
		return nil, errUnpaired(list)
	}
	return append(values, list[from:]), nil
}

func errUnpaired(list string) error {
	return fmt.Errorf("%q has an unmatched bracket or quote; put the argument in single quotes "+
		"to protect it from the shell", list)
}

// Grid returns all combinations of the values of the axes, the last axis varying fastest: one empty
// combination if there is no axis.
func Grid(axes []Axis) (cells []Cell, err error) {
	cells = []Cell{{}}
	for i, a := range axes {
		for _, earlier := range axes[:i] {
			if earlier.Key == a.Key {
				return nil, fmt.Errorf("%s is given twice; put all its values in one list", a.Key)
			}
		}
		if len(cells)*len(a.Values) > MaxCells {
			return nil, fmt.Errorf("more than %d combinations; use fewer values",
				MaxCells)
		}
		var next []Cell
		for _, c := range cells {
			for _, value := range a.Values {
				values := append(c.Values[:len(c.Values):len(c.Values)], value)
				next = append(next, Cell{Values: values})
			}
		}
		cells = next
	}
	return cells, nil
}

// Load reads the scenario of each cell. Values that do not fit together make a cell that is not
// run. A value that fits nowhere is an error, the first that was met.
func Load(axes []Axis, cells []Cell, load func(set []scenario.Assignment) (*scenario.Scenario,
	error)) error {
	fits := map[[2]int]bool{}
	wrong := map[[2]int]error{}
	for i := range cells {
		c := &cells[i]
		s, err := load(assignments(axes, c.Values))
		if err != nil {
			c.Wrong = err.Error()
		} else {
			c.Scenario = measured(s)
			c.Text = campaign.TextOf(c.Scenario)
		}
		for k := range axes {
			place := [2]int{k, placeOf(axes, i, k)}
			fits[place] = fits[place] || err == nil
			if wrong[place] == nil {
				wrong[place] = err
			}
		}
		if len(axes) == 0 && err != nil {
			return err
		}
	}
	for k := range axes {
		for v := range axes[k].Values {
			if place := [2]int{k, v}; !fits[place] {
				return wrong[place]
			}
		}
	}
	if len(cells) == 0 {
		return errors.New("no settings to compare")
	}
	return nil
}

// measured returns a scenario without the events that its runs must show at least: these tell
// whether a run tests enough, not whether it goes well.
func measured(s *scenario.Scenario) *scenario.Scenario {
	s = s.Copy()
	s.Expect.AtLeast, s.Expect.Sometimes, s.Expect.MinLeaders = nil, nil, 0
	return s
}

// placeOf returns which value of an axis a cell has.
func placeOf(axes []Axis, cell, axis int) int {
	return cell / stride(axes, axis) % len(axes[axis].Values)
}

// stride is how many cells lie between two that differ by one step of an axis.
func stride(axes []Axis, axis int) int {
	n := 1
	for _, a := range axes[axis+1:] {
		n *= len(a.Values)
	}
	return n
}

func assignments(axes []Axis, values []string) (set []scenario.Assignment) {
	for i, value := range values {
		key := axes[i].Key
		set = append(set, scenario.Assignment{
			Key: key, Value: value, Origin: "-vary", Said: "-vary " + key + "=" + value,
		})
	}
	return set
}
