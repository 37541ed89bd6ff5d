package wasm_test

import _ "raftkv/sim/internal/testutil/golden" // defines -update
