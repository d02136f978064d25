package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// settings are the variables of the Makefile.
type settings struct {
	images    string
	platforms []v1.Platform // if empty, the platforms of the nodes
	context   string
	timeout   time.Duration
	insecure  bool
	migrate   bool
	purge     bool

	version, commit, ldflags string
	created                  time.Time
}

// parseSettings reads arguments of the form NAME=VALUE. An empty value means the default.
func parseSettings(args []string) (settings, error) {
	s := settings{timeout: 5 * time.Minute}
	for _, arg := range args {
		name, value, _ := strings.Cut(arg, "=")
		value = strings.TrimSpace(value)
		if value == "" {
			continue
		}
		if err := s.set(name, value); err != nil {
			return s, fmt.Errorf("%s: %w", arg, err)
		}
	}
	return s, nil
}

func (s *settings) set(name, value string) (err error) {
	switch name {
	case "IMAGES":
		s.images = strings.TrimRight(value, "/")
	case "PLATFORMS":
		s.platforms, err = parsePlatforms(strings.Fields(strings.ReplaceAll(value, ",", " ")))
	case "CONTEXT":
		s.context = value
	case "TIMEOUT":
		if s.timeout, err = time.ParseDuration(value); err != nil || s.timeout <= 0 {
			err = errors.New("the value must be a duration, such as 10m")
		}
	case "INSECURE":
		s.insecure, err = parseSwitch(value)
	case "MIGRATE":
		s.migrate, err = parseSwitch(value)
	case "PURGE":
		s.purge, err = parseSwitch(value)
	case "VERSION":
		s.version = value
	case "COMMIT":
		s.commit = value
	case "LDFLAGS":
		s.ldflags = value
	case "EPOCH":
		var seconds int64
		seconds, err = strconv.ParseInt(value, 10, 64)
		s.created = time.Unix(seconds, 0).UTC()
	default:
		err = errors.New("unknown setting")
	}
	return err
}

func parseSwitch(value string) (bool, error) {
	switch strings.ToLower(value) {
	case "yes", "true", "1":
		return true, nil
	case "no", "false", "0":
		return false, nil
	}
	return false, errors.New("the value must be yes or no")
}

var platformName = regexp.MustCompile(`^linux/(?:(amd64|arm64|386|loong64|ppc64le|riscv64|s390x)|(arm)(?:/(v[67]))?)$`)

// parsePlatforms returns each platform once, and in a fixed order, because the order changes the
// digest of an image.
func parsePlatforms(names []string) (platforms []v1.Platform, err error) {
	for _, name := range names {
		match := platformName.FindStringSubmatch(name)
		if match == nil {
			return nil, fmt.Errorf("%s is not a supported platform; examples are linux/amd64, linux/arm64 and linux/arm/v7", name)
		}
		p := v1.Platform{OS: "linux", Architecture: match[1] + match[2], Variant: match[3]}
		if p.Architecture == "arm" && p.Variant == "" { // a Node does not report the variant
			p.Variant = "v7"
		}
		platforms = append(platforms, p)
	}
	slices.SortFunc(platforms, func(a, b v1.Platform) int { return strings.Compare(a.String(), b.String()) })
	return slices.CompactFunc(platforms, v1.Platform.Equals), nil
}
