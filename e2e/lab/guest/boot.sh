# Boots the guest of a node, in the node's namespaces. The arguments are the command of the kernel.
set -eu
cd /run/lab/node/guest
export -p >environment
rm -rf console jobs
mkdir jobs
mkfifo console
# The kernel keeps its memory in TMPDIR. It polls its console, which therefore cannot be a file.
TMPDIR=/run "$@" <>console 2>&1 | cat
