// Command ociimage creates a container image with one static binary, and writes it as an OCI archive. Given binaries for several
// platforms, it creates a multi-platform image. It does not need a container engine. The same binaries and arguments give the same bytes.
// It also creates a CycloneDX SBOM, adds the SBOM to the image, and writes a copy next to the archive. If the output file name ends in
// .cdx.json, it writes only the SBOM.
//
//	ociimage FLAGS BINARY...
package main

import (
	"bytes"
	"debug/buildinfo"
	"errors"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "ociimage:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	flags := flag.NewFlagSet("ociimage", flag.ContinueOnError)
	path := flags.String("path", "", "`path` of the binary in the image, which is also the entry point")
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
	var programs []Program
	for _, file := range flags.Args() {
		program, err := readProgram(file)
		if err != nil {
			return fmt.Errorf("read %s: %w", file, err)
		}
		programs = append(programs, program)
	}
	sbom, err := SBOM(programs, (*name)[strings.LastIndex(*name, ":")+1:], time.Unix(created, 0))
	if err != nil {
		return err
	}
	if strings.HasSuffix(*output, sbomSuffix) {
		return writeSBOM(*output, sbom)
	}
	return write(*output, Spec{
		Programs: programs,
		Path:     *path,
		SBOM:     sbom,
		Name:     *name,
		User:     *user,
		Commit:   *commit,
		Created:  time.Unix(created, 0).UTC(),
	})
}

// readProgram reads a Go binary, and gets the platform from the binary's build information.
func readProgram(file string) (Program, error) {
	binary, err := os.ReadFile(file)
	if err != nil {
		return Program{}, err
	}
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return Program{}, err
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	platform := v1.Platform{OS: settings["GOOS"], Architecture: settings["GOARCH"]}
	if version := settings["GOARM"]; version != "" {
		platform.Variant = "v" + version[:1] // without ",softfloat"
	}
	return Program{Platform: platform, Binary: binary}, nil
}

func write(file string, spec Spec) error {
	archive, err := Archive(spec)
	if err != nil {
		return fmt.Errorf("build image %s: %w", spec.Name, err)
	}
	if err := os.WriteFile(file, archive, 0o644); err != nil {
		return fmt.Errorf("write image %s: %w", spec.Name, err)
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
