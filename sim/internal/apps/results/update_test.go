package results

import _ "raftkv/sim/internal/testutil/golden" // defines -update
