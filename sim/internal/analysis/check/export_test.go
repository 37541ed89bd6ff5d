package check

// Remember tells, after Reset, how many requests the judges know at the least.
func (j *Judges) Remember(least uint64) { j.requests.keep = least }

// Forgotten returns how many requests they know no more.
func (j *Judges) Forgotten() uint64 { return j.requests.first }
