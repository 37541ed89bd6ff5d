package page_test

import (
	"bytes"
	"image"
	"image/draw"
	"image/png"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"raftkv/sim/internal/testutil/chromium"
	"raftkv/sim/internal/testutil/golden"
)

// pictureMax is the maximum size of a screenshot in the manual, in bytes. Readers may have slow
// connections.
const pictureMax = 250_000

// A screenshot is a picture of an HTML report in the manual.
type screenshot struct {
	name, command, shownIn string

	fragment, keys string // of the URL, and to press
	height         int64  // in pixels
}

// TestPictures checks that each screenshot in the manual is small enough and appears with the
// command that produces it. With -rebaseline, it regenerates the screenshots.
func TestPictures(t *testing.T) {
	const root = "../../../../../"
	for _, picture := range []screenshot{
		{"default", "-scenario scenarios/default.toml -seed 42", "README.md", "", "", 1040},
		{"lost-reply", "lost-reply@1", "sim/docs/getting-started.md", "#event=194", "--", 895},
		{"figure-8", "zoo run older-term-counted", "sim/docs/learning/lessons.md", "", "", 972},
	} {
		path := "testdata/pictures/" + picture.name + ".png"
		if golden.Rebaseline() {
			// The subtests are parallel, so a screenshot is complete only after the test returns.
			t.Run(picture.name, func(t *testing.T) { takeScreenshot(t, root+path, picture) })
		}
		info, err := os.Stat(root + path)
		if err != nil {
			t.Fatal(err)
		}
		if info.Size() > pictureMax {
			t.Errorf("%s has %d bytes, want at most %d", path, info.Size(), pictureMax)
		}
		shown, err := os.ReadFile(root + picture.shownIn)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{path, "sim " + picture.command} {
			if !strings.Contains(string(shown), want) {
				t.Errorf("%s has no %q", picture.shownIn, want)
			}
		}
	}
}

// takeScreenshot runs a sim command and saves a screenshot of its HTML report to path.
func takeScreenshot(t *testing.T, path string, s screenshot) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "results")
	run := exec.Command("go", append([]string{"run", "./sim"}, strings.Fields(s.command+" -out "+dir)...)...)
	run.Dir = "../../../../.."
	if out, err := run.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	tab := chromium.Open(t)
	tab.Do(chromedp.EmulateViewport(1180, s.height))
	tab.Visit(dir+"/index.html", s.fragment)
	if s.keys != "" {
		tab.Press(s.keys)
	}
	picture, err := chromedp.Run(tab.Context, chromedp.CaptureScreenshot())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, recompress(t, picture), 0o644); err != nil {
		t.Fatal(err)
	}
}

// recompress re-encodes a PNG more compactly than the browser does. It also merges
// indistinguishable shades.
func recompress(t *testing.T, picture []byte) []byte {
	t.Helper()
	decoded, err := png.Decode(bytes.NewReader(picture))
	if err != nil {
		t.Fatal(err)
	}
	pixels := image.NewNRGBA(decoded.Bounds())
	draw.Draw(pixels, pixels.Rect, decoded, image.Point{}, draw.Src)
	for i := range pixels.Pix {
		pixels.Pix[i] |= 7
	}
	var packed bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&packed, pixels); err != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}
