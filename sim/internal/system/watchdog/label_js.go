package watchdog

// A browser has one run at a time, and runtime/pprof would make its page larger.

func labelRun(string, uint64) {}

func clearLabel() {}
