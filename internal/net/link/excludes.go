package link

import (
	"fmt"
	"regexp"

	"sigs.k8s.io/yaml"
)

// ParseExcludes parses the file that lists the links to exclude from announcements. The file is a
// YAML object. Its key announcedInterfacesToExclude has a list of regular expressions
// (https://golang.org/s/re2syntax). A pattern without anchors matches any part of a name. Empty
// patterns are ignored.
func ParseExcludes(file []byte) ([]*regexp.Regexp, error) {
	var content struct {
		AnnouncedInterfacesToExclude []string `json:"announcedInterfacesToExclude"`
	}
	if err := yaml.Unmarshal(file, &content); err != nil {
		return nil, fmt.Errorf("parse links to exclude: %w", err)
	}
	var out []*regexp.Regexp
	for _, pattern := range content.AnnouncedInterfacesToExclude {
		if pattern == "" {
			continue
		}
		re, err := regexp.Compile(pattern)
		if err != nil {
			return nil, fmt.Errorf("parse links to exclude: pattern %q: %w", pattern, err)
		}
		out = append(out, re)
	}
	return out, nil
}
