// Package ingress has what the suite of that name shares with the benchmark: Traefik, the manifests
// of the manual's page on ingress, and clients that send requests through Traefik.
package ingress

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

const pageFile = "website/content/docs/how-to/ingress.md"

// getting keeps two labs from installing Traefik into the same directory at once.
var getting sync.Mutex

// Traefik returns the program, which it first gets from conda-forge if necessary.
func Traefik(ctx context.Context, root string) (string, error) {
	getting.Lock()
	defer getting.Unlock()
	get := exec.CommandContext(ctx, filepath.Join(root, "tools", "tool.sh"), "traefik")
	get.Stderr = os.Stderr
	program, err := get.Output()
	if err != nil {
		return "", fmt.Errorf("get Traefik: %w", err)
	}
	return strings.TrimSpace(string(program)), nil
}

// Recipe has the manifests of the page. Each begins with "---", so they can be joined.
type Recipe struct {
	// Controller is the Deployment of Traefik, with its permissions.
	Controller string
	// Service is the LoadBalancer Service "ingress".
	Service string
	// Gateway includes its GatewayClass.
	Gateway string
	// Application is the Deployment "shop" with its Service. The lab's web server replaces nginx.
	Application string
	// Ingress leads to the application.
	Ingress string
	// HTTPRoute is the alternative to the Ingress.
	HTTPRoute string
}

// For returns manifests of the application "shop" for one with another name.
func For(application, manifests string) string {
	return strings.ReplaceAll(manifests, "shop", application)
}

const webServer = "image: " + binaries.WebImage + `
        env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]`

// ReadRecipe reads the page in a clone.
func ReadRecipe(root string) (Recipe, error) {
	objects, err := readObjects(filepath.Join(root, pageFile))
	if err != nil {
		return Recipe{}, err
	}
	find := func(name string, kinds ...string) (manifests string) {
		for _, kind := range kinds {
			text, found := objects[kind+"/"+name]
			if !found {
				err = errors.Join(err, fmt.Errorf("%s has no %s %s", pageFile, kind, name))
			}
			manifests += "---\n" + text
		}
		return manifests
	}
	r := Recipe{
		Controller:  find("ingress", "ServiceAccount", "ClusterRole", "ClusterRoleBinding", "Deployment"),
		Service:     find("ingress", "Service"),
		Gateway:     find("traefik", "GatewayClass") + find("ingress", "Gateway"),
		Application: strings.Replace(find("shop", "Deployment", "Service"), "image: nginx", webServer, 1),
		Ingress:     find("shop", "Ingress"),
		HTTPRoute:   find("shop", "HTTPRoute"),
	}
	return r, err
}

var yamlBlock = regexp.MustCompile("(?ms)^```yaml[^\n]*\n(.*?)^```$")

// readObjects returns the manifests of a page by KIND/NAME.
func readObjects(file string) (map[string]string, error) {
	page, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	objects := map[string]string{}
	for _, block := range yamlBlock.FindAllStringSubmatch(string(page), -1) {
		for text := range strings.SplitSeq(block[1], "---\n") {
			var object metav1.PartialObjectMetadata
			if err := yaml.Unmarshal([]byte(text), &object); err != nil {
				return nil, fmt.Errorf("parse a manifest of %s: %w", file, err)
			}
			objects[object.Kind+"/"+object.Name] = text
		}
	}
	return objects, nil
}
