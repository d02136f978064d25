// Command specs runs the end-to-end specs of Kubernetes' SIG Network. It stands in for e2e.test,
// which takes much longer to compile.
package main

import (
	"flag"
	"fmt"
	"os"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"k8s.io/kubernetes/test/e2e/framework"
	_ "k8s.io/kubernetes/test/e2e/network"
	"k8s.io/kubernetes/test/utils/image"
)

func main() {
	printImage := flag.Bool("print-agnhost-image", false, "print the name under which the specs look for the image agnhost")
	flag.StringVar((*string)(&framework.RunID), "run-id", string(framework.RunID), "value of the label e2e-run on the namespaces of the specs")
	framework.RegisterCommonFlags(flag.CommandLine)
	framework.RegisterClusterFlags(flag.CommandLine)
	flag.Parse()
	if *printImage {
		fmt.Print(image.GetE2EImage(image.Agnhost))
		return
	}
	framework.AfterReadingAllFlags(&framework.TestContext)
	gomega.RegisterFailHandler(framework.Fail)
	suite, reporter := framework.CreateGinkgoConfig()
	ginkgo.RunSpecs(exit{}, "Kubernetes e2e suite", suite, reporter)
}

// exit ends the program if the suite has failed.
type exit struct{}

func (exit) Fail() { os.Exit(1) }
