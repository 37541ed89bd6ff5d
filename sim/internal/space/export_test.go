package space

// OverriddenBy and Parameter let lists_test.go, which needs package scenario, reach the lists.
var OverriddenBy = overriddenBy

func Parameter(do, key string) string { return (&sampler{Source: Seeded(1)}).parameter(do, key) }
