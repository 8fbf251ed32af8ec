# shellcheck shell=bash
# What the job `sync` does: after a merge a sync, and otherwise the action that somebody chose.

# Prints an input. `pull-request` is in POSTERN_PULL_REQUEST, or for the project `dev` in POSTERN_DEV_PULL_REQUEST.
input() { printenv "$PREFIX$(tr 'a-z-' 'A-Z_' <<< "$1")" || true; }

ACTION=$(input action)
ACTION=${ACTION:-sync}

# <options> <command> [<argument>...]: runs a command of postern, with a flag for each of the options that is `true`.
with_options() {
  local option command=("$2")
  for option in $1; do
    [[ $(input "$option") != true ]] || command+=("--$option")
  done
  postern "${command[@]}" "${@:3}"
}

SYNC_OPTIONS='allow-stale forget-previous deployed take-over'

# <further options> [<flag>...]
publish() {
  local allow=--allow-deletion
  [[ $(input allow-any-loss) != true ]] || allow=--allow-any-loss
  with_options "$SYNC_OPTIONS republish allow-failing $1" sync -o markdown "$allow" "${@:2}"
}

# Updates the clusters that wait for a sync, such as exported ones after a rollback. It leaves suspended ones alone.
finish() { with_options 'allow-stale deployed' sync -o markdown --refresh; }

# These actions run beside a sync, so they must leave the manifests alone.
is_for_one_policy() { [[ $ACTION == suspend-policy || $ACTION == resume-policy ]]; }

# [<flag>...], for the clusters of the target.
suspend_target() {
  local names
  read -ra names <<< "$(input target)"
  if [[ ${names[*]} == '*' ]]; then postern suspend "$@" --all; else postern suspend "$@" -- "${names[@]}"; fi
}

run_action() {
  local target revision duration names
  target=$(input target)
  revision=$(input to)
  duration=$(input for)
  read -ra names <<< "$target"

  case $ACTION in
    sync) publish no-publish ;;
    canary) publish '' --selector="${target:?give the labels of the clusters as the target, like env=dev}" ;;
    shadow) publish '' --shadow ;;
    promote)
      with_options 'allow-any-loss allow-deletion allow-failing republish allow-stale deployed' \
        promote -- "${names[@]:-stable}"
      finish
      ;;
    rollback)
      with_options deployed rollback ${revision:+--to="$revision"} -- "${names[@]}"
      finish
      ;;
    suspend-policy) suspend_target --policy="$(input policy)" --for="${duration:-2h}" ;;
    resume-policy) suspend_target --policy="$(input policy)" --resume ;;
    suspend)
      [[ -z $(input policy)$duration ]] || fail 2 'The action "suspend" is for all policies. Choose "suspend-policy".'
      # A second stage would need the store, for which this action does not sign in.
      [[ -z $OUT ]] || rm -f "$OUT"/*/WAITING
      suspend_target
      ;;
    rotate) with_options "$SYNC_OPTIONS" sync -o markdown --no-publish --rotate ${target:+--selector="$target"} ;;
    resign) with_options deployed keys resign ;;
    # Only a job that syncs directly has a kubeconfig with which to look for webhooks that are left.
    disconnect) with_options force disconnect ${OUT:+"--without-cluster"} -- "${names[@]}" ;;
    finish) finish ;;
    *) fail 2 "There is no action \"$ACTION\". See docs/guides/ci.md#run-it-by-hand of postern." ;;
  esac
}
