// Light-kubelet runs the pods of a light node. The lab starts it inside the namespaces of each
// light node.
package main

import (
	"context"
	"flag"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/herald-lb/herald/e2e/lab/lightkubelet"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		log.Fatalln("light-kubelet:", err)
	}
}

func run(ctx context.Context) error {
	var node lightkubelet.Node
	flag.StringVar(&node.Name, "node", "", "name of the node")
	flag.StringVar(&node.APIService, "api-service", "", "cluster IP of the Service kubernetes")
	flag.StringVar(&node.CNI, "cni", "", "directory with CNI plugins")
	flag.StringVar(&node.Dir, "dir", "/run/light-kubelet", "directory for files of pods")
	ips := flag.String("node-ip-file", "", "file with the addresses of the node, separated by commas; FILE.external may have ExternalIPs, one in each line")
	programs := flag.String("programs", "", "file with one line \"IMAGE PROGRAM\" per known image; IMAGE has no tag")
	kubeconfig := flag.String("kubeconfig", "/etc/kubernetes/kubelet.kubeconfig", "kubeconfig file of the node")
	flag.Parse()

	node.Addresses = func() []string {
		text, _ := os.ReadFile(*ips)
		return strings.Split(strings.TrimSpace(string(text)), ",")
	}
	node.ExternalAddresses = func() []string {
		text, _ := os.ReadFile(*ips + ".external")
		return strings.Fields(string(text))
	}
	var err error
	if node.Programs, err = lightkubelet.ReadPrograms(*programs); err != nil {
		return err
	}
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		return err
	}
	config.QPS, config.Burst = 100, 200
	if node.Client, err = kubernetes.NewForConfig(config); err != nil {
		return err
	}
	return node.Start(ctx)
}
