# Runs a shell command in the guest of this node, without input. Prints its output when it has ended.
set -eu
job=$(mktemp --directory /run/lab/node/guest/jobs/XXXXXXXX)
trap 'rm -r "$job"' EXIT
printf '%s\n' "$1" >"$job/command"
echo "$job" >/run/lab/node/guest/console
until [ -s "$job/status" ]; do sleep 0.1; done
cat "$job/stdout"
cat "$job/stderr" >&2
exit "$(cat "$job/status")"
