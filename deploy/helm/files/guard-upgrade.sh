#!/bin/sh
# Kubernetes replaces pods from the highest number down, even while a lower one is not ready. That can cost the majority,
# and it never reaches the lower pods if all are broken. If a pod is not ready, this script replaces the pods instead.
#
# PHASE: pre or post, of an upgrade or rollback. NAME: of the StatefulSet. REPLICAS: the new number. WAIT_SECONDS: for each pod.
set -eu

account=/var/run/secrets/kubernetes.io/serviceaccount
namespace=$(cat $account/namespace)
pods=api/v1/namespaces/$namespace/pods
statefulset=apis/apps/v1/namespaces/$namespace/statefulsets/$NAME

# api METHOD PATH [OPTION...]: sets `answer` to YAML with sorted keys, or to nothing if the object does not exist.
api() {
  method=$1 path=$2
  shift 2
  for _ in 1 2 3; do
    answer=$(echo "Authorization: Bearer $(cat $account/token)" |
      curl --silent --show-error --max-time 10 --cacert $account/ca.crt --header @- --header 'Accept: application/yaml' \
        --write-out '\n%{http_code}' --request "$method" "$@" "https://kubernetes.default.svc:$KUBERNETES_SERVICE_PORT/$path") || answer=
    case $answer in
      *20?) return ;;
      *404) answer= && return ;;
    esac
    sleep 2
  done
  printf '%s\n' "$method $path failed: $answer" "Allow this Job to reach the API server, or set upgradeGuard.enabled=false."
  exit 1
}

# field SECTION KEY: a value in a top-level section of `answer`. KEY includes its indentation.
field() { printf '%s\n' "$answer" | sed -n "/^$1:/,/^[a-z]/s/^$2: //p"; }

is_ready() {
  [ -z "$(field metadata '  deletionTimestamp')" ] &&
    printf '%s\n' "$answer" | grep -B1 -x '    type: Ready' | grep -q 'status: "True"'
}

# set_strategy STRATEGY ANNOTATION, both as JSON. The annotation distinguishes a pause from an operator's own strategy.
set_strategy() {
  api PATCH "$statefulset" --header 'Content-Type: application/merge-patch+json' \
    --data "{\"spec\": {\"updateStrategy\": $1}, \"metadata\": {\"annotations\": {\"covey/rollout\": $2}}}"
}

pause_unless_ready() {
  [ "$(field spec '      partition')" = 0 ] || return 0
  current=$(field spec '  replicas')
  for number in $(seq 0 $((current < REPLICAS ? current - 1 : REPLICAS - 1))); do
    api GET "$pods/$NAME-$number"
    if is_ready; then continue; fi
    echo "$NAME-$number is not ready: pausing the rolling update."
    set_strategy '{"type": "OnDelete", "rollingUpdate": null}' '"paused"'
    return
  done
}

replace() {
  echo "Replacing $1."
  api DELETE "$pods/$1"
  replaced=$1 deadline=$(($(date +%s) + WAIT_SECONDS))
}

# Replaces the outdated pods that are not ready, or one more if all are available. Exits when none is left.
step() {
  api GET "$statefulset"
  [ "$(field status '  observedGeneration')" = "$(field metadata '  generation')" ] || return 0
  revision=$(field status '  updateRevision') available=$(field status '  availableReplicas')
  unready='' outdated=''
  for number in $(seq 0 $((REPLICAS - 1))); do
    api GET "$pods/$NAME-$number"
    is_ready || unready="$unready $NAME-$number"
    if [ -z "$answer" ] || [ -n "$(field metadata '  deletionTimestamp')" ]; then continue; fi
    [ "$(field metadata '    controller-revision-hash')" != "$revision" ] || continue
    if is_ready; then outdated=$NAME-$number; else replace "$NAME-$number"; fi
  done
  if [ -z "$outdated" ]; then
    set_strategy null null
    if [ -z "$unready" ] || [ -z "$replaced" ]; then exit; fi
  elif [ -z "$unready" ] && [ "${available:-0}" -ge "$REPLICAS" ]; then
    replace "$outdated"
  fi
}

api GET "$statefulset"
if [ "$PHASE" = pre ]; then
  pause_unless_ready
elif [ -n "$(field metadata '    covey\/rollout')" ]; then
  unready='' replaced='' deadline=$(($(date +%s) + WAIT_SECONDS))
  while [ "$(date +%s)" -lt "$deadline" ]; do
    step
    sleep 2
  done
  echo "Still not ready:$unready. No more pods will be replaced, to preserve the quorum."
  echo "Find the cause with kubectl describe and kubectl logs. Then run helm upgrade again."
  exit 1
fi
