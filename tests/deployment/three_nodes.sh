# Sourced by the tests that run three nodes on the default ports. Their first argument is the folder of the programs.
set -Eeuo pipefail
trap 'echo "$0: line $LINENO failed: $BASH_COMMAND"; tail -n 30 ./node-?.log' ERR
trap 'kill -9 $(jobs -p) 2> /dev/null || true' EXIT
PATH="$1:$PATH"
configs="$(dirname "${BASH_SOURCE[0]}")/../../config/three-nodes"
brokers=127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094
declare -A pids

start() {
  actorbroker-node --config "$configs/node-$1.hocon" --data "$PWD/disk-$1" > "node-$1.log" 2>&1 &
  pids[$1]=$!
}

# usage: await COMMAND...
await() {
  local end=$((SECONDS + 120))
  until "$@"; do
    ((SECONDS < end))
    sleep 0.02
  done
}

has_started() { grep -qs '^ready' "node-$1.log"; }

# Every node must show a leader and three replicas in sync for every partition.
isrs_are_full() {
  local port partitions
  for port in 9092 9093 9094; do
    partitions="$(kcat -L -b "127.0.0.1:$port" 2> /dev/null | grep '^ *partition ')" || return 1
    if grep -qvE 'leader [0-9]+, replicas: [0-9],[0-9],[0-9], isrs: [0-9],[0-9],[0-9]$' <<< "$partitions"; then
      return 1
    fi
  done
}
