package command

import (
	"fmt"
	"strconv"
	"strings"

	"raftkv/sim/internal/batch/campaign"
)

// indexes are the variables in which a job of an array finds its index, and the index with which
// arrays begin. One of Slurm begins where its user wants: 0 is there the index of the last shard.
// So both 0-7 and 1-8 are eight shards, and an index means the same when it is submitted alone.
var indexes = []struct {
	variable string
	first    uint64
}{
	{"SLURM_ARRAY_TASK_ID", 1},
	{"JOB_COMPLETION_INDEX", 0}, // Kubernetes
	{"PARALLEL_SEQ", 1},         // GNU parallel
}

// parseShard reads a shard as "2/7", or as "auto/7": then the index of this job in its array says
// which of the seven it is.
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
	for _, index := range indexes {
		names = append(names, index.variable)
		if value := sh.variable(index.variable); value != "" {
			found = append(found, index.variable+"="+value)
			shard.Number = numberOf(value, index.first, shard.Count)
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

// numberOf returns which of so many shards a job runs, 0 for none.
func numberOf(index string, first, count uint64) uint64 {
	at, err := strconv.ParseUint(index, 10, 32)
	switch number := at + 1 - first; {
	case err != nil || number > count:
		return 0
	case number == 0:
		return count
	default:
		return number
	}
}
