package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/adoption"
	"github.com/herald-lb/herald/internal/lb"
)

func adoptCommand(a *app) *cobra.Command {
	var part string
	var options adoption.Options
	command := &cobra.Command{
		Use: "adopt [SERVICE]", Short: "Print what Services need to keep the addresses of another load balancer", Args: cobra.MaximumNArgs(2),
		Long: "Print the pools, advertisements and annotations with which Services keep the addresses of another load balancer.\n\n" +
			"The command changes nothing, and works before Herald is installed. It checks the result with the code of the controller.\n" +
			"The exit status is 2 if an address cannot be kept. Apply the pools only after the old load balancer has stopped.",
		Example:           "  kubectl herald adopt\n  kubectl herald adopt --print commands >annotate.sh\n  kubectl herald adopt --print pools >pools.yaml",
		ValidArgsFunction: completeServices(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains([]string{"all", "pools", "commands"}, part) {
				return fmt.Errorf("--print: unknown value %.60q: want all, pools or commands", part)
			}
			if a.output == "json" && part != "all" {
				return errors.New("--print: JSON always has all parts")
			}
			r, err := a.read(cmd.Context())
			if err != nil {
				return err
			}
			options.Namespace = a.onlyNamespace()
			if len(args) > 0 {
				_, svc, err := a.readService(cmd.Context(), r, argumentOf(args))
				if err != nil {
					return err
				}
				options.Selection = diagnosis.Selection{Namespace: svc.Namespace, Name: svc.Name}
			}
			proposal, err := adoption.Propose(r.Cluster, r.LoadBalancers, options)
			if err != nil {
				return err
			}
			return a.printProposal(proposal, part)
		},
	}
	command.Flags().StringVar(&part, "print", "all",
		"all: manifests for kubectl apply; pools: the same without Services; commands: "+
			"a shell script that annotates the Services")
	command.Flags().BoolVar(&options.AllClasses, "all-classes", false,
		"include Services with another loadBalancerClass; you have to create them again with Herald's class")
	return command
}

func (a *app) printProposal(p adoption.Proposal, part string) error {
	if a.output == "json" {
		return printAnswer(a, p, nil, len(p.Losses) > 0)
	}
	remarks := []string{p.Verdict}
	for _, loss := range p.Losses {
		remarks = append(remarks, fmt.Sprintf("%s loses %s: %s", loss.Service, lb.JoinAddresses(loss.Addresses), loss.Why))
	}
	for _, note := range p.Notes {
		remarks = append(remarks, "Note: "+note)
	}
	printComments(a.Out, remarks)
	if a.Out != a.ErrOut && !isTerminal(a.Out) { // the user does not see the output
		printComments(a.ErrOut, remarks)
	}
	if part == "commands" {
		a.printCommands(p.Services)
	} else if err := printManifests(a.Out, p, part == "all"); err != nil {
		return err
	}
	if len(p.Losses) > 0 {
		return errProblem
	}
	return nil
}

// printComments prints comments for YAML and for the shell. No text can end its comment.
func printComments(out io.Writer, texts []string) {
	for _, text := range texts {
		fmt.Fprintln(out, "#", diagnosis.Printable(text, len(text)))
	}
}

// printCommands prints a script that changes the Services of the cluster that the plugin has read.
func (a *app) printCommands(changes []adoption.Change) {
	kubectl := "kubectl"
	if file := *a.flags.KubeConfig; file != "" {
		kubectl += " " + diagnosis.ShellWord("--kubeconfig="+file)
	}
	if name := *a.flags.Context; name != "" {
		kubectl += " " + diagnosis.ShellWord("--context="+name)
	}
	fmt.Fprintln(a.Out, "set -e")
	for _, c := range changes {
		service := fmt.Sprintf("-n %s %s", diagnosis.ShellWord(c.Namespace), diagnosis.ShellWord("service/"+c.Name))
		if c.RemovesLoadBalancerIP { // in one request, so that the Service always requests an address
			// Strings always have a JSON form.
			patch, _ := json.Marshal(map[string]any{
				"metadata": map[string]any{"annotations": c.Annotations}, "spec": map[string]any{"loadBalancerIP": nil},
			})
			fmt.Fprintf(a.Out, "%s patch %s --type=merge --patch %s\n", kubectl, service, diagnosis.ShellWord(string(patch)))
			continue
		}
		fmt.Fprintf(a.Out, "%s annotate --overwrite %s", kubectl, service)
		for _, key := range slices.Sorted(maps.Keys(c.Annotations)) {
			fmt.Fprint(a.Out, " ", diagnosis.ShellWord(key+"="+c.Annotations[key]))
		}
		fmt.Fprintln(a.Out)
	}
}

// printManifests prints the Services first, so that they have their requests when the pools appear.
func printManifests(out io.Writer, p adoption.Proposal, withServices bool) error {
	var objects []any
	if withServices {
		for _, c := range p.Services {
			manifest, err := serviceManifest(c)
			if err != nil {
				return fmt.Errorf("write the manifest of Service %s/%s: %w", c.Namespace, c.Name, err)
			}
			objects = append(objects, manifest)
		}
	}
	for i := range p.Pools {
		objects = append(objects, &p.Pools[i])
	}
	for i := range p.L2Advertisements {
		objects = append(objects, &p.L2Advertisements[i])
	}
	for i := range p.BGPAdvertisements {
		objects = append(objects, &p.BGPAdvertisements[i])
	}
	for _, o := range objects {
		fields, err := fieldsOf(o)
		if err != nil {
			return err
		}
		delete(fields, "status")
		text, err := yaml.Marshal(fields)
		if err != nil {
			return err
		}
		fmt.Fprintf(out, "---\n%s", text)
	}
	return nil
}

func fieldsOf(object any) (fields map[string]any, err error) {
	text, err := json.Marshal(object)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(text, &fields)
	return fields, err
}

// serviceManifest returns a manifest with which "kubectl apply" makes the change and nothing else.
// kubectl removes the fields that the last applied manifest had and this one lacks, so this one
// repeats them, with their present values.
func serviceManifest(c adoption.Change) (map[string]any, error) {
	present, err := runtime.DefaultUnstructuredConverter.ToUnstructured(c.Service)
	if err != nil {
		return nil, err
	}
	var applied map[string]any
	if text := c.Service.Annotations[corev1.LastAppliedConfigAnnotation]; text != "" {
		if err := json.Unmarshal([]byte(text), &applied); err != nil {
			return nil, fmt.Errorf("annotation %s: %w", corev1.LastAppliedConfigAnnotation, err)
		}
	}
	manifest := unstructured.Unstructured{Object: project(present, applied)}
	manifest.SetAPIVersion("v1")
	manifest.SetKind("Service")
	manifest.SetNamespace(c.Namespace)
	manifest.SetName(c.Name)
	manifest.SetResourceVersion("")
	annotations := map[string]string{}
	maps.Copy(annotations, manifest.GetAnnotations())
	maps.Copy(annotations, c.Annotations)
	manifest.SetAnnotations(annotations)
	if c.RemovesLoadBalancerIP {
		err = unstructured.SetNestedField(manifest.Object, nil, "spec", "loadBalancerIP")
	}
	return manifest.Object, err
}

// project returns those fields of an object that "shape" has, too.
func project(object, shape map[string]any) map[string]any {
	out := map[string]any{}
	for key, value := range object {
		inShape, wanted := shape[key]
		if !wanted {
			continue
		}
		out[key] = value
		if inner, isMap := value.(map[string]any); isMap {
			innerShape, _ := inShape.(map[string]any)
			out[key] = project(inner, innerShape)
		}
	}
	return out
}
