#!/bin/sh
# Fails if fewer pods would leave out a node that still holds data. NAME: of the StatefulSet. PEERS: the hosts that stay.
set -eu

members=
replicas=0
for host in $PEERS; do
  replicas=$((replicas + 1))
  [ -n "$members" ] || members=$(curl --fail --silent --max-time 10 "http://$host:3909/health/members") || members=
done

if [ -z "$members" ]; then
  # An upgrade may be what mends the cluster, so it is refused only if it takes a pod away.
  getent hosts "$NAME-$replicas.$NAME-nodes" >/dev/null || exit 0
  echo "Cannot determine whether $NAME-$replicas still holds data. Do not reduce the replicas until covey status reports a healthy cluster."
  exit 1
fi

leaving=
for member in $members; do
  number=${member#"$NAME"-}
  case $number in *[!0-9]*) continue ;; esac
  [ "$number" -lt "$replicas" ] || leaving="$leaving $member"
done
[ -n "$leaving" ] || exit 0
echo "These nodes still hold data:$leaving. Move the data to the remaining nodes first:"
echo "  kubectl exec -it $NAME-0 -- covey node remove$leaving"
echo "Then wait until covey status shows that the transfer has finished."
exit 1
