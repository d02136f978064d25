// Command ociimage creates a container image with static binaries, and writes it as an OCI archive.
// Given binaries for several platforms, it creates a multi-platform image. It does not need a
// container engine. The same binaries and arguments give the same bytes. It also creates a
// CycloneDX SBOM, adds the SBOM to the image, and writes a copy next to the archive. If the output
// file name ends in .cdx.json, it writes only the SBOM. The binaries keep their names, in the root
// directory. The first is the subject of the SBOM.
//
//	ociimage FLAGS BINARY...
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/herald-lb/herald/tools/internal/image"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "ociimage:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	flags := flag.NewFlagSet("ociimage", flag.ContinueOnError)
	path := flags.String("path", "", "`path` of the entry point in the image")
	name := flags.String("name", "", "image `reference`, for example ghcr.io/herald-lb/speaker:v0.1.0")
	user := flags.String("user", "65534:65534", "`uid:gid` of the process")
	commit := flags.String("commit", "", "`commit` from which the binaries were built")
	epoch := flags.String("epoch", "0", "creation time of the image in `seconds` since 1970")
	output := flags.String("output", "", "output `file`")
	if err := flags.Parse(args); err != nil {
		return err
	}
	created, err := strconv.ParseInt(*epoch, 10, 64)
	if err != nil {
		return fmt.Errorf("-epoch: %w", err)
	}
	if flags.NArg() == 0 {
		return errors.New("no binary given")
	}
	var programs []image.Program
	for _, file := range flags.Args() {
		program, err := image.ReadProgram(file)
		if err != nil {
			return fmt.Errorf("read %s: %w", file, err)
		}
		programs = append(programs, program)
	}
	version := (*name)[strings.LastIndex(*name, ":")+1:]
	sbom, err := image.SBOM(programs, version, time.Unix(created, 0))
	if err != nil {
		return err
	}
	if strings.HasSuffix(*output, sbomSuffix) {
		return writeSBOM(*output, sbom)
	}
	return write(*output, *name, image.Spec{
		Programs: programs,
		Path:     *path,
		SBOM:     sbom,
		Version:  version,
		User:     *user,
		Commit:   *commit,
		Created:  time.Unix(created, 0).UTC(),
	})
}

func write(file, name string, spec image.Spec) error {
	built, err := image.Build(spec)
	if err != nil {
		return fmt.Errorf("build image %s: %w", name, err)
	}
	archive, err := built.Archive(name)
	if err != nil {
		return fmt.Errorf("build image %s: %w", name, err)
	}
	if err := os.WriteFile(file, archive, 0o644); err != nil {
		return fmt.Errorf("write image %s: %w", name, err)
	}
	return writeSBOM(strings.TrimSuffix(file, ".tar")+sbomSuffix, spec.SBOM)
}

const sbomSuffix = ".cdx.json"

func writeSBOM(file string, sbom []byte) error {
	if err := os.WriteFile(file, sbom, 0o644); err != nil {
		return fmt.Errorf("write the SBOM: %w", err)
	}
	return nil
}
