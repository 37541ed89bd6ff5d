package record

import "raftkv/sim/internal/vtime"

// Sink takes each record at once, before anything else happens. The record is the sender's and is
// overwritten afterwards: copy it to keep it.
type Sink func(*Record)

// Reader takes the records of a run in order, many at a time. They are the sender's, as for a
// [Sink].
//
// That is for speed. Who looks at records has much to look up, and so has the world; a processor
// that has to turn from one to the other with each record spends most of its time on learning its
// instructions anew.
type Reader func([]Record)

// Recorder stamps records with the moment at which they happen and hands them out. It belongs to
// one run; the event loop moves the moment, everybody else only records.
type Recorder struct {
	now    vtime.Time
	event  uint64
	at     vtime.Time // of the event
	sink   Sink       // or nil
	reader Reader     // or nil

	records [unread]Record
	count   uint32 // of those that no reader has read
	due     uint32 // at how many of them something is to be done about them: see handOut

	handsOut bool // see [Recorder.HandsOut]
}

// unread is how many records wait for their reader at most: so many that a processor seldom has to
// learn its instructions anew, and so few that they stay near it.
const unread = 256

// Reset makes the recorder ready for a new run, whose records go to sink, unless that is nil.
func (r *Recorder) Reset(sink Sink) {
	r.now, r.event, r.at, r.count = 0, 0, 0, 0
	r.sink, r.reader = sink, nil
	r.due, r.handsOut = unread, false
	if sink != nil {
		r.due = 1
	}
}

// ReadBy lets the reader have the records of the run too, from now on.
func (r *Recorder) ReadBy(reader Reader) {
	r.Flush()
	r.reader = reader
}

// Advance moves the clock on to the given time.
func (r *Recorder) Advance(to vtime.Time) { r.now = to }

// Next begins the next event, at the present time. All that is recorded of it has that time, though
// the clock may have gone on since.
func (r *Recorder) Next() { r.event, r.at = r.event+1, r.now }

// Event returns the number of the present event, 0 before the first.
func (r *Recorder) Event() uint64 { return r.event }

// At returns the time of the present event.
func (r *Recorder) At() vtime.Time { return r.at }

// Now returns the present time.
func (r *Recorder) Now() vtime.Time { return r.now }

// Emit records what happens now.
func (r *Recorder) Emit(what Record) {
	current := &r.records[r.count%unread]
	*current = what
	current.Event, current.At = r.event, r.at
	r.Close()
}

// Open and Close do what Emit does, and copy nothing: they are for what happens all the time. Open
// returns the record of what happens now, for its fields to be filled in; Close hands it out,
// before anything else is recorded.
func (r *Recorder) Open(kind Kind) *Record {
	current := &r.records[r.count%unread]
	*current = Record{}
	current.Event, current.At, current.Kind = r.event, r.at, kind
	return current
}

// Close hands out the record that Open has begun.
func (r *Recorder) Close() {
	if r.count++; r.count >= r.due {
		r.handOut()
	}
}

// handOut gives the last record to the sink, and all to the reader when they are many. If there is
// no reader they are done with.
func (r *Recorder) handOut() {
	r.handsOut = true
	if r.sink != nil {
		r.sink(&r.records[r.count-1])
	}
	if r.reader == nil || r.count == unread {
		r.Flush()
	}
	r.handsOut = false
}

// HandsOut reports whether the sink or the reader looks at a record that somebody has just made.
// After a panic there, it stays true.
func (r *Recorder) HandsOut() bool { return r.handsOut }

// Flush lets the reader, if there is one, read what it has not read yet.
func (r *Recorder) Flush() {
	waiting := r.records[:r.count]
	r.count = 0 // first: if the reader fails, it has read them all the same
	if r.reader != nil && len(waiting) > 0 {
		r.reader(waiting)
	}
}
