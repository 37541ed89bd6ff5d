package random

import (
	"fmt"
	"math"
	"math/bits"
)

// Below turns a draw into a number from 0 to n-1. It panics for n = 0.
//
// A number's chance differs from 1/n by less than 2^-64; over all numbers together the bias is
// below n/2^64. That buys one draw a decision: to reject and draw again would need more ordinals.
func Below(draw, n uint64) uint64 {
	if n == 0 {
		panic("choice: a number below 0")
	}
	number, _ := bits.Mul64(draw, n)
	return number
}

// Between turns a draw into a number from min to max, both included. It panics if max < min.
func Between(draw uint64, min, max int64) int64 {
	if max < min {
		panic(noNumber{min, max})
	}
	count := uint64(max) - uint64(min) + 1
	if count == 0 {
		return int64(draw) // every int64 there is
	}
	number, _ := bits.Mul64(draw, count) // as Below does
	return int64(uint64(min) + number)
}

// LogBetween turns a draw into a number from least to most, as likely from 1 to 10 as from 10 to
// 100. It panics unless 0 < least <= most <= [MaxNumber].
func LogBetween(draw uint64, least, most int64) int64 {
	if least < 1 || most < least || most > MaxNumber {
		panic(noNumber{least, most})
	}
	exponent := proportion(log2(uint64(most))-log2(uint64(least)), draw, math.MaxUint64)
	return min(timesPower(least, exponent), most)
}

// noNumber is the panic for a range without numbers. It makes its sentence only when asked, so that
// Between stays small enough to be inlined.
type noNumber struct{ min, max int64 }

func (n noNumber) Error() string {
	return fmt.Sprintf("choice: a number between %d and %d", n.min, n.max)
}

// WeightedIndex turns a draw into an index of weights; each has a chance in proportion to its
// weight, one of weight 0 none. It panics if all are 0, or if they sum to 2^64 or more.
func WeightedIndex(draw uint64, weights []uint64) int {
	var total uint64
	for _, weight := range weights {
		sum, carry := bits.Add64(total, weight, 0)
		if carry != 0 {
			panic("choice: the weights sum to 2^64 or more")
		}
		total = sum
	}
	if total == 0 {
		panic("choice: no weight above 0")
	}
	rest := Below(draw, total)
	index := 0
	for rest >= weights[index] {
		rest -= weights[index]
		index++
	}
	return index
}
