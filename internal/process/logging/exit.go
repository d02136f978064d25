package logging

import (
	"fmt"
	"os"
)

// terminationLog is the default terminationMessagePath of a container. The kubelet copies this file
// into the status of the pod.
const terminationLog = "/dev/termination-log"

// Exit ends a program that has failed, and tells both the log and the kubelet why.
//
// Without a termination message, the kubelet uses the end of the log. The error need not be its
// last line, because the container runtime reads stdout and stderr from separate pipes.
func Exit(program string, err error) {
	message := fmt.Sprintf("%s: %v\n", program, err)
	fmt.Fprint(os.Stderr, message)
	writeTerminationMessage(message)
	os.Exit(1)
}

// writeTerminationMessage does nothing outside of a pod, where the file does not exist.
func writeTerminationMessage(message string) {
	file, err := os.OpenFile(terminationLog, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return
	}
	defer file.Close()
	_, _ = file.WriteString(message) // the log has the message, too
}
