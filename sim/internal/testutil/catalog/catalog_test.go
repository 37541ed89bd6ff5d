package catalog_test

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/testutil/catalog"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestNamesAreThoseOfTheList(t *testing.T) {
	var names, studies []string
	for _, file := range catalog.Files() {
		if dir, name := path.Split(strings.TrimSuffix(file, ".toml")); dir != "" {
			studies = append(studies, name)
		} else if name != scenarios.Stress {
			names = append(names, name)
		}
	}
	if got := scenarios.Names(); !slices.Equal(got, names) {
		t.Errorf("Names() = %q, want %q", got, names)
	}
	if got := scenarios.Studies(); !slices.Equal(got, studies) {
		t.Errorf("Studies() = %q, want %q", got, studies)
	}
}

func TestUnlistedFileIsHidden(t *testing.T) {
	for name, file := range map[string]string{"chaos": "chaos.toml", "lan": "studies/lan.toml"} {
		catalog.Unlist(t, file)
		if _, ok := scenarios.Read(name); ok || slices.Contains(scenarios.All(), name) {
			t.Errorf("package scenarios has %s, which is not in the list", file)
		}
	}
}

// TestStudies checks that study names are unique, since a study can be loaded without its
// directory. It also checks that the manual gives the command for each study, unless the list of
// scenarios has it as a performance baseline.
func TestStudies(t *testing.T) {
	var manual string
	for _, pattern := range []string{"../../../docs/*.md", "../../../docs/*/*.md"} {
		pages, _ := filepath.Glob(pattern)
		for _, page := range pages {
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			manual += string(text)
		}
	}
	list, err := os.ReadFile("../../../../scenarios/README.md")
	if err != nil {
		t.Fatal(err)
	}
	all := scenarios.Names()
	for _, name := range scenarios.Studies() {
		if slices.Contains(all, name) {
			t.Errorf("two scenarios have the name %q", name)
		}
		all = append(all, name)
		if strings.Contains(string(list), "(costs/"+name+".toml)") {
			continue // this scenario compares versions, not settings
		}
		if !regexp.MustCompile("sim study " + name + "[ `\n]").MatchString(manual) {
			t.Errorf("the manual does not have the command sim study %s", name)
		}
		data, _ := scenarios.Read(name)
		if !strings.Contains(string(data), "\n[study]\n") {
			t.Errorf("%s has no [study]", name)
		}
	}
	alone, _ := scenarios.Read("lan")
	if whole, ok := scenarios.Read("studies/lan"); !ok || !slices.Equal(whole, alone) {
		t.Error("studies/lan is not lan")
	}
}

func TestReadGivesEachFileAndNoOther(t *testing.T) {
	for _, name := range slices.Concat(scenarios.Names(), scenarios.Studies()) {
		data, ok := scenarios.Read(name)
		if !ok {
			t.Errorf("no scenario %q", name)
		}
		first, _, _ := strings.Cut(string(data), "\n")
		if !strings.HasPrefix(first, "# ") {
			t.Errorf("%s begins with %q, want a comment that says what it shows", name, first)
		}
	}
	for _, name := range []string{"", "Default", "default.toml", "../scenarios/default", "studies", "studies/default"} {
		if _, ok := scenarios.Read(name); ok {
			t.Errorf("there is a scenario %q", name)
		}
	}
}
