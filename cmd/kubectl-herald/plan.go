package main

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/resource"

	"github.com/herald-lb/herald/internal/diagnosis/prediction"
	"github.com/herald-lb/herald/internal/lb"
)

func planCommand(a *app) *cobra.Command {
	var files resource.FilenameOptions
	var deletes bool
	command := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Predict the effect of a change, without applying it",
		Long: "Predict the effect of a change to the configuration, nodes or Services, without applying the change.\n\n" +
			"The prediction uses the code of the controller and the speakers. It does not judge workloads, such as a new version of Herald,\n" +
			"and assumes that the pods of new Services are ready. The API server checks each object in a dry run.\n" +
			"The exit status is 2 if the change would harm a Service, or if the API server or the webhook would refuse it.\n" +
			fmt.Sprintf("Files, pipes and URLs may have %d MiB together, with at most %d objects of Herald's kinds.",
				maxInput>>20, maxConfiguration),
		Example: "  kubectl herald plan -f pools.yaml\n  kustomize build | kubectl herald plan -f -\n  kubectl herald plan --delete -f old-pool.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			objects, warnings, err := readFiles(cmd.Context(), files, a.In)
			if err != nil {
				return err
			}
			r, err := a.readAll(cmd.Context())
			if err != nil {
				return err
			}
			if err := prediction.CheckPredictable(r.Cluster); err != nil {
				return err
			}
			edit := newChange(r, newDryRun(r, metav1.NewTime(a.now())))
			edit.deletes = deletes
			edit.warnings = warnings
			_, edit.onlyUser, _ = a.flags.ToRawKubeConfigLoader().Namespace() // readAll has reported the error
			for _, o := range objects {
				if err := edit.add(cmd.Context(), o); err != nil {
					return err
				}
			}
			if err := edit.reviewDeferred(); err != nil {
				return err
			}
			predicted := edit.predict(cmd.Context())
			return printAnswer(a, predicted, printPrediction, predicted.Lost)
		},
	}
	command.Flags().StringSliceVarP(&files.Filenames, "filename", "f", nil, "file, directory or URL with objects; - is the standard input")
	command.Flags().StringVarP(&files.Kustomize, "kustomize", "k", "", "directory with a kustomization")
	command.Flags().BoolVarP(&files.Recursive, "recursive", "R", false, "also read the subdirectories")
	command.MarkFlagsOneRequired("filename", "kustomize")
	command.Flags().BoolVar(&deletes, "delete", false, "predict the effect of deleting these objects")
	return command
}

func printPrediction(p printer, all prediction.Prediction) {
	p.verdict(all.Verdict)
	for _, text := range all.Denials {
		fmt.Fprintf(p.out, "\nDenied: %s\n", text)
	}
	p.warnings(all.Warnings)
	var rows [][]string
	for _, c := range all.Services {
		rows = append(rows, []string{c.Service, cmp.Or(lb.JoinAddresses(c.Before), "none"), cmp.Or(lb.JoinAddresses(c.After), "none"), c.Why})
	}
	p.table([]string{"SERVICE", "BEFORE", "AFTER", "WHY"}, rows)
	printOwners(p, all)
	printSessionChanges(p, all.Sessions)

	rows = nil
	for _, r := range all.Restarts {
		rows = append(rows, []string{"restarts", string(r.Peer), lb.JoinAll(r.Nodes), lb.JoinAll(r.Fields)})
	}
	p.table([]string{"SESSION", "PEER", "NODES", "CHANGED"}, rows)

	rows = nil
	for _, r := range all.Routes {
		effect := "new"
		if r.Withdrawn {
			effect = "withdrawn"
		}
		rows = append(rows, []string{effect, string(r.Peer), r.Prefix, lb.JoinAll(r.Nodes), r.Attributes})
	}
	p.table([]string{"ROUTE", "PEER", "PREFIX", "NODES", "ATTRIBUTES"}, rows)
	for _, c := range all.Connections {
		p.survival("Open connections of "+lb.JoinNames(c.Services), c.Survival)
	}
	p.unreadable(all.Unreadable)
}

func printSessionChanges(p printer, all []prediction.SessionChange) {
	var rows [][]string
	for _, s := range all {
		effect := "new"
		router := cmp.Or(s.Router, "unknown")
		switch {
		case s.Ends:
			effect = "ends"
		case s.Unopened != "":
			effect = "none"
			router = s.Router
		}
		rows = append(rows, []string{effect, string(s.Peer), string(s.Node), unlessZero(s.NodeASN), router, s.Unopened})
	}
	p.table([]string{"SESSION", "PEER", "NODE", "NODE AS", "ROUTER", "WHY"}, rows)
}

func printOwners(p printer, all prediction.Prediction) {
	var rows [][]string
	for _, o := range all.Owners {
		rows = append(rows, []string{o.Address.String(), o.Service, cmp.Or(string(o.Before), "none"), cmp.Or(string(o.After), "none")})
	}
	p.table([]string{"ADDRESS", "SERVICE", "FROM NODE", "TO NODE"}, rows)
	if all.Uncertain > 0 {
		fmt.Fprintf(p.out, "\nAddresses whose owner cannot be predicted: %d. Their current owner is not the node that the election would choose.\n", all.Uncertain)
	}
}
