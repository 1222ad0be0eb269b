#!/usr/bin/env bash
# Runs what .ci/packages has installed into the working directory. It has its own network, so the default ports are free.
set -Eeuo pipefail
trap 'echo "$0: line $LINENO failed: $BASH_COMMAND"; tail -n 40 ./*.log' ERR
ip link set lo up

# Runs the arguments in the background as the process $node, and waits until that is ready.
start_node() {
  : > node.log
  "$@" > node.log &
  node=$!
  until grep -q '^ready' node.log; do
    kill -0 "$node"
    sleep 0.2
  done
}

# The README's first commands, in bash or in README_SHELL, against the node that the arguments start.
readme_job() {
  start_node "$@"
  sed -n '/^actorbroker topics create orders/,/^```/p' clone/README.md | sed '/^```/,$d' > job.sh
  ${README_SHELL:-bash -e -c} "$(< job.sh)" > job.log
  grep -E '^[0-9]/[0-9] ' job.log | sort | diff - <(grep -E '^[0-9]/[0-9] ' clone/README.md)
  echo '{"amount": 3}' | actorbroker produce sales --create
  [ "$(actorbroker query 'select sum(amount) as total from sales' --format csv | xargs)" = 'total 3' ]
  kill "$node"
  wait "$node"
  grep '^stopped' node.log
}

echo "== tools from the feed"
for tool in tools/actorbroker*; do
  "$tool" --help > help.log
done
PATH="$PWD/tools:$PATH" readme_job actorbroker-node

echo "== the archive, with the environment of a container"
grep -q includedFrameworks archive/ActorBroker.Cli.runtimeconfig.json
grep -q includedFrameworks archive/actorbroker-node.runtimeconfig.json
echo bootstrap.servers=127.0.0.2:9092 > client.properties
PATH="$PWD/archive:$PATH" ACTORBROKER_CLIENT_CONFIG=client.properties \
  readme_job env -i ACTORBROKER_DATA="$PWD/volume" ACTORBROKER_HOST=127.0.0.2 archive/actorbroker-node --http-port 0
grep "^ready .*kafka=127\.0\.0\.2:.* akka=akka\.tcp://ActorBroker@127\.0\.0\.2:.* data=$PWD/volume" node.log

echo "== the archive, as the manual installs it on a server"
awk '/^## / { here = /On a server/ } /^```/ { if (code) exit; code = here; next } code' clone/docs/deployment.md |
  sed -e "s|/opt/|$PWD/opt/|g" -e '$s/^/exec /' > server.sh
start_node env -C server bash -e "$PWD/server.sh"
curl --noproxy '*' --fail --silent --output console.log http://127.0.0.1:9644/console/
grep "^ready .* data=$PWD/server/data" node.log
kill "$node"
wait "$node"

echo "== the clone, in PowerShell"
export POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off
PATH="$PWD/archive:$PATH" README_SHELL="pwsh -NoProfile -NonInteractive -Command" \
  readme_job env -C clone dotnet run --no-build -c Release --project src/ActorBroker.Node

echo "== the README's Akka application, precompiled"
dotnet shop/built/shop.dll > shop.log
grep 'alice = three apples' shop.log
# The JIT compiles about 1,600 methods, over 4,000 if Akka is left out, and over 7,000 without any precompilation.
grep '^first start' shop.log
[ "$(grep -oP '\d+(?= methods)' shop.log)" -lt 3500 ]

echo "== Aspire, with no container runtime on the PATH"
mkdir apphost/temporary
env -C apphost PATH="$(dirname "$(realpath "$(command -v dotnet)")")" TMPDIR="$PWD/apphost/temporary" HOME="$PWD/apphost" \
  ASPIRE_VERSION_CHECK_DISABLED=true dotnet built/apphost.dll > aspire.log
grep -x 'writer exited with 0' aspire.log
grep -x '/console/ is text/html' aspire.log
grep pears aspire.log
grep '"event":"plums"' aspire.log
grep -x 'grpc-status: 0' aspire.log
[ -f apphost/kept/node.properties ]
[ -z "$(find apphost/temporary -name node.properties)" ]
