package lab

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

// ShiftClock shifts the wall clock of a running Go program by an offset, in whole seconds. The
// offset 0 restores the clock of the machine. As when NTP sets the time, the monotonic clock is
// unchanged. Kernel timestamps and other processes are not affected. On processors other than
// amd64, ShiftClock returns errors.ErrUnsupported.
//
// Linux has no namespace for the wall clock, and libfaketime needs libc. Go calls clock_gettime in
// the vDSO through a pointer, so ShiftClock redirects that pointer to a wrapper. It writes the
// wrapper to unused space at the end of the process's private copy of the vDSO. ShiftClock changes
// no instruction that may be running, so the process does not have to stop.
func ShiftClock(pid int, offset time.Duration) error {
	if err := shiftClock(pid, offset); err != nil {
		return fmt.Errorf("shift the clock of process %d: %w", pid, err)
	}
	return nil
}

func shiftClock(pid int, offset time.Duration) error {
	if runtime.GOARCH != "amd64" {
		return fmt.Errorf("%w on %s", errors.ErrUnsupported, runtime.GOARCH)
	}
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", pid), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	original, wrapper, err := findClockGettime(pid, memory)
	if err != nil {
		return err
	}
	pointer, err := findPointer(pid, memory, original, wrapper)
	if err != nil {
		return err
	}
	target := original
	if offset != 0 {
		if _, err := memory.WriteAt(clockWrapper(original, offset), wrapper); err != nil {
			return err
		}
		target = wrapper
	}
	_, err = memory.WriteAt(littleEndian(target), pointer)
	return err
}

// wrapperSize is the space that the result of clockWrapper needs.
const wrapperSize = 32

// clockWrapper returns machine code that calls clock_gettime(clock, result), and adds an offset if
// the clock is CLOCK_REALTIME.
func clockWrapper(original int64, offset time.Duration) []byte {
	return slices.Concat(
		[]byte{0x48, 0xb8}, littleEndian(original), // mov rax, original
		[]byte{0x85, 0xff},                                                      // test edi, edi: CLOCK_REALTIME is 0
		[]byte{0x74, 0x02},                                                      // jz over the next instruction
		[]byte{0xff, 0xe0},                                                      // jmp rax
		[]byte{0x56},                                                            // push rsi
		[]byte{0xff, 0xd0},                                                      // call rax
		[]byte{0x5e},                                                            // pop rsi
		[]byte{0x48, 0x81, 0x06}, littleEndian(int64(offset / time.Second))[:4], // add qword [rsi], seconds
		[]byte{0xc3}, // ret
	)
}

func littleEndian(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

// findClockGettime returns the address of clock_gettime in the vDSO of a process, and a free
// address for the wrapper.
func findClockGettime(pid int, memory io.ReaderAt) (original, wrapper int64, err error) {
	start, end, err := findVDSO(pid)
	if err != nil {
		return 0, 0, err
	}
	vdso, err := elf.NewFile(io.NewSectionReader(memory, start, end-start))
	if err != nil {
		return 0, 0, fmt.Errorf("read the vDSO: %w", err)
	}
	wrapper = end - wrapperSize
	if slices.ContainsFunc(vdso.Progs, func(p *elf.Prog) bool { return start+int64(p.Off+p.Filesz) > wrapper }) {
		return 0, 0, fmt.Errorf("%w: the vDSO has no free space", errors.ErrUnsupported)
	}
	symbols, err := vdso.DynamicSymbols()
	for _, s := range symbols {
		if s.Name == "__vdso_clock_gettime" {
			return start + int64(s.Value), wrapper, nil
		}
	}
	return 0, 0, errors.Join(errors.New("the vDSO has no clock_gettime"), err)
}

func findVDSO(pid int) (start, end int64, err error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return 0, 0, err
	}
	for line := range strings.Lines(string(maps)) {
		if strings.HasSuffix(line, "[vdso]\n") {
			_, err := fmt.Sscanf(line, "%x-%x", &start, &end)
			return start, end, err
		}
	}
	return 0, 0, fmt.Errorf("%w: the process has no vDSO", errors.ErrUnsupported)
}

// findPointer returns the address of runtime.vdsoClockgettimeSym. Herald's programs have no symbol
// table, so findPointer searches their memory for a variable that has one of the given values.
func findPointer(pid int, memory io.ReaderAt, values ...int64) (int64, error) {
	program, err := elf.Open(fmt.Sprintf("/proc/%d/exe", pid))
	if err != nil {
		return 0, err
	}
	defer program.Close()
	section := program.Section(".noptrbss")
	if section == nil || program.Type != elf.ET_EXEC {
		return 0, errors.New("the process is not a Go program with fixed addresses")
	}
	variables := make([]byte, min(section.Size, 1<<20)) // the linker puts small variables first
	if _, err := memory.ReadAt(variables, int64(section.Addr)); err != nil {
		return 0, err
	}
	for _, value := range values {
		if i := bytes.Index(variables, littleEndian(value)); i >= 0 {
			return int64(section.Addr) + int64(i), nil
		}
	}
	return 0, errors.New("the process has no pointer to clock_gettime")
}
