package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// installation is Herald or MetalLB in one namespace. Both use the same names, labels and CRDs.
type installation struct {
	namespace string
	herald    bool
	chart     bool   // the workloads have the names and labels of a chart
	release   string // of Helm; empty if another program has rendered the chart
	operator  bool
}

// workload is a Deployment or a DaemonSet.
type workload struct {
	metav1.ObjectMeta
	pod corev1.PodTemplateSpec
}

func (c *cluster) findInstallations(ctx context.Context) ([]installation, error) {
	deployments, err := c.client.AppsV1().Deployments("").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, c.explain("list the Deployments", err)
	}
	daemonSets, err := c.client.AppsV1().DaemonSets("").List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, c.explain("list the DaemonSets", err)
	}
	var workloads []workload
	for _, d := range deployments.Items {
		workloads = append(workloads, workload{d.ObjectMeta, d.Spec.Template})
	}
	for _, d := range daemonSets.Items {
		workloads = append(workloads, workload{d.ObjectMeta, d.Spec.Template})
	}
	return installationsOf(workloads), nil
}

func installationsOf(workloads []workload) (found []installation) {
	for _, w := range workloads {
		if !w.isComponent() {
			continue
		}
		n := slices.IndexFunc(found, func(i installation) bool { return i.namespace == w.Namespace })
		if n < 0 {
			n, found = len(found), append(found, installation{namespace: w.Namespace})
		}
		i := &found[n]
		// Only Herald's controller has this label: see internal/controller/leader.
		i.herald = i.herald || w.pod.Labels["herald-lb.io/leader-election"] != ""
		i.chart = i.chart || !slices.Contains(components, w.Name)
		i.operator = i.operator || slices.ContainsFunc(w.OwnerReferences, func(o metav1.OwnerReference) bool { return o.Kind == "MetalLB" })
		if release := w.Annotations["meta.helm.sh/release-name"]; release != "" {
			i.chart, i.release = true, release
		}
	}
	return found
}

// hasMetalLB is false once Herald's controller is applied. If that run was interrupted, its
// DaemonSet herald-migration is still there.
func hasMetalLB(found []installation) bool {
	return slices.ContainsFunc(found, func(i installation) bool { return !i.herald })
}

// isComponent reports whether the workload is a controller or a speaker. In a chart, the user can
// change the label with the name, but the programs still need their environment variables.
func (w workload) isComponent() bool {
	labels := w.pod.Labels
	if !slices.Contains(components, labels["component"]) && !slices.Contains(components, labels["app.kubernetes.io/component"]) {
		return false
	}
	return labels["app"] == "metallb" || labels["app.kubernetes.io/name"] == "metallb" ||
		slices.ContainsFunc(w.pod.Spec.Containers, func(c corev1.Container) bool {
			return slices.ContainsFunc(c.Env, func(v corev1.EnvVar) bool { return strings.HasPrefix(v.Name, "METALLB_") })
		})
}

func (i installation) product() string {
	if i.herald {
		return "Herald"
	}
	return "MetalLB"
}

func (i installation) String() string {
	text := fmt.Sprintf("%s is installed in namespace %s", i.product(), i.namespace)
	switch {
	case i.operator:
		return text + ", by the MetalLB Operator"
	case i.release != "":
		return text + ", as the Helm release " + i.release
	case i.chart:
		return text + ", from a Helm chart"
	}
	return text
}

// migrationCost is what a user must know before a migration.
const migrationCost = "Services keep their addresses. Open TCP connections survive, or a warning says why not."

const readMigrate = "Herald can replace MetalLB node by node.\n" + migrationCost + "\n" +
	"Read " + docs + "migrate/_index.md first.\n"

// checkReplace returns an error unless the manifest may replace the installation. Next to it, two
// controllers would assign addresses.
func (i installation) checkReplace(migrate bool) error {
	p := problem{what: i.String() + "; nothing was changed"}
	if !i.herald {
		p.remedy = readMigrate
	}
	switch {
	case i.operator:
		p.remedy += fmt.Sprintf("Remove the Operator, which would restore its workloads: see %smigrate/_index.md.\n"+
			"Then delete its MetalLB object, but keep the speakers:\n  kubectl -n %s delete metallb metallb --cascade=orphan\n"+
			"Then run the command again with MIGRATE=yes.", docs, i.namespace)
	case i.release != "":
		p.remedy += fmt.Sprintf("Run \"make push IMAGES=...\" or \"make archives\", and then:\n"+
			"  helm upgrade %s config/charts/herald --namespace %s --reset-then-reuse-values --values %s/values.yaml", i.release, i.namespace, outputDir)
	case i.chart || i.namespace != namespace:
		p.remedy += "The manifest has other names, so it would run next to this installation. Run \"make push IMAGES=...\" or \"make archives\",\n" +
			"and give the files in " + outputDir + " to the tool that installed it: see " + docs + "start/helm.md."
	case !i.herald && !migrate:
		p.remedy += "Then run the command again with MIGRATE=yes."
	default:
		return nil
	}
	return p
}

// checkRemove returns an error unless the installation comes from Herald's manifest. Other
// installations need the same CRDs and webhook.
func (i installation) checkRemove() error {
	p := problem{what: i.String() + "; nothing was changed"}
	switch {
	case i.release != "":
		p.remedy = fmt.Sprintf("To remove it, run: helm uninstall %s --namespace %s", i.release, i.namespace)
	case !i.herald || i.chart || i.namespace != namespace:
		p.remedy = `"make undeploy" removes only what "make deploy" installs. Use the tool that installed it.`
	default:
		return nil
	}
	return p
}
