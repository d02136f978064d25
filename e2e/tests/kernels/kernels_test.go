//go:build e2e

package kernels

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab/binaries"
)

var (
	onlyGuest = flag.String("guest", "", "boot only this guest: debian or like-talos")
	onlyTests = flag.String("tests", "", "run only the tests whose PACKAGE/NAME matches this `regexp`")
	image     = flag.String("kernel", "linux-image-amd64", "the `metapackage` of the kernel")
)

// packages have the tests that run in the guests.
var packages = []string{
	"internal/filter", "internal/filter/passing", "internal/net/nft", "internal/speaker/signs",
}

type guest struct {
	name           string
	missingModules []string
	dupAnswer      string // what nft says to a rule with dup
}

var guests = []guest{
	{name: "debian", dupAnswer: "accepted"},
	// An imitation of Talos, whose kernel is built without these modules.
	{
		name:           "like-talos",
		missingModules: []string{"nft_dup_ipv4", "nft_dup_ipv6"},
		dupAnswer:      "Could not process rule: No such file or directory",
	},
}

// guestLimit lets both guests end within the hour that tools/e2e.sh gives to a suite.
const guestLimit = 25 * time.Minute

func TestKernels(t *testing.T) {
	if !isDebianOnAMD64() {
		t.Skip("the guests need Debian's kernel and the programs of this machine, both for amd64")
	}
	selected := selectGuests(t)
	repository := must.Get(filepath.Abs("../../.."))(t)
	tests := buildTests(t, repository)
	must.Succeed(t, binaries.EnsurePackages(t.Context(),
		binaries.BasicPackages, "qemu-system-x86_64:qemu-system-x86", "depmod:kmod"))
	kernel := must.Get(binaries.EnsureKernel(t.Context(), *image, t.Logf))(t)
	t.Logf("Linux %s, %d tests", kernel.Release, len(tests))

	for _, g := range selected {
		t.Run(g.name, func(t *testing.T) {
			dir := g.prepare(t, kernel, repository, tests)
			boot(t, kernel, dir)
			for _, test := range tests {
				t.Run(test.name, func(t *testing.T) { test.report(t, dir) })
			}
			g.checkDup(t, dir)
		})
	}
}

func isDebianOnAMD64() bool {
	system, _ := os.ReadFile("/etc/os-release")
	isDebian := slices.Contains(strings.Split(string(system), "\n"), "ID=debian")
	return isDebian && runtime.GOARCH == "amd64"
}

func selectGuests(t *testing.T) []guest {
	if *onlyGuest == "" {
		return guests
	}
	i := slices.IndexFunc(guests, func(g guest) bool { return g.name == *onlyGuest })
	if i < 0 {
		t.Fatalf("there is no guest %q: want debian or like-talos", *onlyGuest)
	}
	return guests[i : i+1]
}

// innerTest is a test that runs in a guest.
type innerTest struct {
	name      string // such as nft/TestX
	function  string // such as TestX
	directory string // of its package
	program   string // the test binary
}

// buildTests compiles the packages that have selected tests, and returns these tests.
func buildTests(t *testing.T, repository string) []innerTest {
	wanted := must.Get(regexp.Compile(*onlyTests))(t)
	programs := t.TempDir()
	var tests []innerTest
	for _, path := range packages {
		directory := filepath.Join(repository, path)
		short := filepath.Base(path)
		program := filepath.Join(programs, short+".test")
		before := len(tests)
		for _, function := range kernelTests(t, directory) {
			name := short + "/" + function
			if wanted.MatchString(name) {
				tests = append(tests, innerTest{name, function, directory, program})
			}
		}
		if len(tests) > before {
			run(t, directory, "go", "test", "-c", "-tags=e2e", "-vet=off", "-o", program)
		}
	}
	if len(tests) == 0 {
		t.Fatalf("no test matches %q", *onlyTests)
	}
	return tests
}

// kernelTests returns the tests with the build tag e2e. Unit tests gain nothing from a guest.
func kernelTests(t *testing.T, directory string) []string {
	function := regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)
	var names []string
	for _, file := range must.Get(filepath.Glob(filepath.Join(directory, "*_test.go")))(t) {
		text := string(must.Get(os.ReadFile(file))(t))
		if !strings.HasPrefix(text, "//go:build e2e") {
			continue
		}
		for _, match := range function.FindAllStringSubmatch(text, -1) {
			names = append(names, match[1])
		}
	}
	if len(names) == 0 {
		t.Fatalf("%s has no kernel tests", directory)
	}
	return names
}

// prepare returns a directory with all that guest.sh reads, and with the initramfs.
func (g guest) prepare(t *testing.T, k binaries.Kernel, repository string, tests []innerTest) string {
	dir := t.TempDir()
	script := must.Get(filepath.Abs("initramfs.sh"))(t)
	run(t, dir, script, append([]string{k.Busybox, k.Modules}, g.missingModules...)...)

	var list strings.Builder
	for _, test := range tests {
		fmt.Fprintln(&list, test.name, test.function, test.program, test.directory)
		must.Succeed(t, os.MkdirAll(filepath.Dir(test.logFile(dir)), 0o755))
	}
	for name, content := range map[string][]byte{
		"tests":      []byte(list.String()),
		"repository": []byte(repository),
		"guest.sh":   must.Get(os.ReadFile("guest.sh"))(t),
	} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	return dir
}

const kernelOptions = "console=ttyS0 quiet" +
	" panic=-1" + // a panic reboots the guest, which ends qemu
	" no_timer_check" + // this check can fail on a busy machine
	" norandmaps" // at fixed addresses, qemu translates a program only once

// boot runs a guest until it powers off. The console goes to the output of the test. The guest has
// one CPU: with two, it starts programs at half the speed.
func boot(t *testing.T, kernel binaries.Kernel, dir string) {
	ctx, cancel := context.WithTimeout(t.Context(), guestLimit)
	defer cancel()
	const share = "local,security_model=none,multidevs=remap"
	qemu := exec.CommandContext(ctx, "qemu-system-x86_64",
		"-accel", "tcg", "-m", "2G",
		"-nodefaults", "-nic", "none", "-display", "none", "-serial", "stdio",
		"-virtfs", share+",mount_tag=machine,path=/,readonly=on",
		"-virtfs", share+",mount_tag=guest,path=.",
		"-kernel", kernel.Image, "-initrd", "initramfs.cpio",
		"-no-reboot", "-append", kernelOptions)
	qemu.Dir = dir
	qemu.Stdout = t.Output()
	qemu.Stderr = qemu.Stdout

	// qemu must not outlive a test that crashes. The kernel sends the signal when this thread ends.
	qemu.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	err := qemu.Run()
	switch {
	case ctx.Err() != nil:
		t.Errorf("the guest has not finished within %s", guestLimit)
	case err != nil:
		t.Fatalf("run qemu: %v", err)
	}
}

// report fails unless the test has passed in the guest, with all its subtests.
func (test innerTest) report(t *testing.T, dir string) {
	content, err := os.ReadFile(test.logFile(dir))
	if err != nil {
		t.Fatalf("the test has not started: %v", err)
	}
	log := string(content)
	passed := regexp.MustCompile(`(?m)^--- PASS: ` + test.function + ` .*`).FindString(log)
	switch {
	case !strings.HasSuffix(log, "exit status 0\n"):
		t.Errorf("the test has failed or not ended:\n%s", log)
	case strings.Contains(log, "--- SKIP: "):
		t.Errorf("the test has skipped itself or a subtest:\n%s", log)
	case passed == "":
		t.Errorf("the test has not run:\n%s", log)
	default:
		t.Log("in the guest:", strings.TrimPrefix(passed, "--- "))
	}
}

func (test innerTest) logFile(dir string) string {
	return filepath.Join(dir, "results", test.name+".log")
}

// checkDup shows that the imitation of Talos lacks dup. The other guest shows that the same rules
// are valid.
func (g guest) checkDup(t *testing.T, dir string) {
	for _, family := range []string{"ip", "ip6"} {
		answer, err := os.ReadFile(filepath.Join(dir, "results", "dup-"+family))
		if !strings.Contains(string(answer), g.dupAnswer) {
			t.Errorf("a rule with dup in the family %s: got %q (%v), want %q",
				family, answer, err, g.dupAnswer)
		}
	}
}

func run(t *testing.T, dir, program string, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), program, args...)
	command.Dir = dir
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", command, err, output)
	}
}
