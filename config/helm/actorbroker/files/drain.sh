# Drains the nodes that an upgrade or a rollback is about to remove.
# usage: drain.sh RELEASE DOMAIN REPLICAS
set -eu

# DNS tells whether there are such pods, so any other upgrade also works while the cluster is down. But DNS itself must answer.
if ! getent ahosts "kubernetes.default.${2#*.*.}" > /dev/null; then
  echo "kubernetes.default.${2#*.*.} does not resolve: check the cluster's DNS, and the value clusterDomain" >&2
  exit 1
fi
running="$(getent ahosts "$2" | grep -c STREAM || true)"
for ordinal in $(seq "$3" "$(($3 + running))"); do
  if getent ahosts "$1-$ordinal.$2" > /dev/null; then
    exec actorbroker cluster scale-down "$3"
  fi
done
echo "no running node is removed"
