package check

// Remember sets the minimum number of requests that c keeps. Call it after Reset.
func (c *Checker) Remember(least uint64) { c.view.requests.keep = least }

// Forgotten returns the number of requests that c has dropped.
func (c *Checker) Forgotten() uint64 { return c.view.requests.first }
