package command

import (
	"fmt"
	"strconv"
	"strings"

	"raftkv/sim/internal/batch/campaign"
)

// jobIndexVariables lists the environment variables that hold a job's index in a job array, each
// with the index that selects the first shard.
//
// A Slurm array may start at 0 or 1. To support both, index 1 selects the first shard and index 0
// selects the last. The arrays 0-7 and 1-8 then both cover eight shards, and a job that is
// resubmitted alone runs the same shard again.
var jobIndexVariables = []struct {
	variable string
	first    uint64
}{
	{"SLURM_ARRAY_TASK_ID", 1},
	{"JOB_COMPLETION_INDEX", 0}, // Kubernetes
	{"PARALLEL_SEQ", 1},         // GNU parallel
}

// parseShard parses a shard such as "2/7" or "auto/7". With "auto", the job's array index selects
// the shard.
func (sh *shell) parseShard(value string) (campaign.Shard, error) {
	count, auto := strings.CutPrefix(value, "auto")
	if !auto {
		return campaign.ParseShard(value)
	}
	shard, err := campaign.ParseShard("1" + count)
	if err != nil {
		return shard, fmt.Errorf("invalid shard %q; want I/N or auto/N, such as auto/7", value)
	}

	var names, found []string
	for _, index := range jobIndexVariables {
		names = append(names, index.variable)
		if value := sh.getenv(index.variable); value != "" {
			found = append(found, index.variable+"="+value)
			shard.Number = shardNumber(value, index.first, shard.Count)
		}
	}

	switch {
	case len(found) == 0:
		return shard, fmt.Errorf("%s needs a job array, but none of %s is set; give the shard "+
			"explicitly, such as 2%s", value, strings.Join(names, ", "), count)
	case len(found) > 1:
		return shard, fmt.Errorf("%s is ambiguous: it could use %s; give the shard explicitly, "+
			"such as 2%s", value,
			strings.Join(found, " or "), count)
	case shard.Number == 0:
		return shard, fmt.Errorf("%s: %s does not select a valid shard", value, found[0])
	}
	sh.tell("sim: running shard %v, selected by %s", shard, found[0])
	return shard, nil
}

// shardNumber converts a job's array index to a shard number from 1 to count. It returns 0 if the
// index is invalid.
func shardNumber(index string, first, count uint64) uint64 {
	at, err := strconv.ParseUint(index, 10, 32)
	number := at + 1 - first
	switch {
	case err != nil || number > count:
		return 0
	case number == 0:
		return count
	default:
		return number
	}
}
