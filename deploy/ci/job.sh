#!/usr/bin/env bash
# What the jobs of a project do, in every CI system: bash postern/ci/job.sh test|plan|sync|doctor|alarm|rollup
# The caller signs in to the store first. docs/guides/ci.md#another-ci-system of postern says when to run each job.
# shellcheck source-path=SCRIPTDIR
set -euo pipefail
cd "$(dirname "$0")/../.."

# Flux fetches each minute, and a sender reports each minute. Twenty tries take ten minutes.
TRIES=20
PAUSE_SECONDS=30

# What differs between CI systems. on-github.sh and on-gitlab.sh replace these defaults.
SUMMARY=/dev/null
report() { echo "$1: $2" >&2; }
# Gets the name of the job, and ends the script if that must not run.
prepare_job() { :; }
# Gets the number of a pull request, and prints its last commit if somebody has approved that one.
approved_commit() { fail 2 'Only the jobs on GitHub and GitLab can take a pull request.'; }
count_queued_runs() { echo 0; }
# Elsewhere than on GitHub, the schedule itself runs the action `finish` and the job `rollup`.
start_finish_if_due() { :; }
start_rollup_if_due() { :; }

# shellcheck source=project.sh
source postern/ci/project.sh
# shellcheck source=actions.sh
source postern/ci/actions.sh
# shellcheck source=on-github.sh
[[ -z ${GITHUB_ACTIONS:-} ]] || source postern/ci/on-github.sh
# shellcheck source=on-gitlab.sh
[[ -z ${GITLAB_CI:-} ]] || source postern/ci/on-gitlab.sh

# <exit code> <message>
fail() { report error "$2" && exit "$1"; }
postern() { node postern/postern.mjs "$@"; }
summarize() { tee -a "$SUMMARY"; }

# restore|push. Without `out`, a sync applies the manifests itself.
manifests() {
  [[ -z $OUT ]] || bash postern/ci/manifests.sh "$1" "$OUT" "${BRANCH:-$DEFAULT_BRANCH}" "$DEFAULT_BRANCH"
}

# A sync leaves this file in the folder of a cluster that needs a second sync.
a_cluster_waits() { [[ $OUT ]] && compgen -G "$OUT/*/WAITING" > /dev/null; }

job_test() {
  postern lint policies
  postern test policies
}

job_plan() {
  local plan status=0
  manifests restore

  plan=$(with_options allow-any-loss sync --dry-run --impact -o markdown --allow-deletion) || status=$?
  summarize <<< "$plan"

  # Exit code 3 after a plan means that a part of the impact is not known. Some parts never are, such as Secrets, so
  # that must not block the merge. Without a plan, the store did not answer.
  [[ $status == 3 && $plan ]] || return "$status"
  report warning 'A part of the impact is not known. See the plan.'
}

job_sync() {
  local status
  fetch_signing_key
  take_pull_request
  if is_for_one_policy; then
    run_action | summarize
    return
  fi
  manifests restore

  # One cluster that fails must not hold back the files of the others. After `||`, Bash would ignore `set -e`.
  set +e
  (set -e && run_action | summarize)
  status=$?
  set -e

  manifests push
  sync_while_a_cluster_waits
  return "$status"
}

fetch_signing_key() {
  [[ ${POSTERN_SIGNING_KEY_SECRET:-} && $ACTION != suspend ]] || return 0
  mkdir -p .postern
  # A runner can keep its checkout for the next job, which may be that of any branch.
  trap 'rm -f .postern/signing-key.pem' EXIT
  (
    umask 077
    aws secretsmanager get-secret-value --secret-id "$POSTERN_SIGNING_KEY_SECRET" --query SecretString --output text \
      > .postern/signing-key.pem
  )
}

# Takes only the policies, so that no script of an unmerged branch runs beside the signing key.
take_pull_request() {
  local number commit
  number=$(input pull-request)
  [[ $number ]] || return 0
  [[ $ACTION =~ ^(canary|shadow)$ && $number =~ ^[0-9]+$ ]] ||
    fail 2 'Give the number of a pull request, and only for a canary or a shadow.'

  commit=$(approved_commit "$number")
  [[ $commit ]] || fail 1 'Nobody has approved the last commit of this pull request.'

  git fetch --quiet origin "$commit"
  git -c core.symlinks=false restore --source "$commit" -- policies
}

sync_while_a_cluster_waits() {
  local queued tries=$TRIES status=0
  # That action was one such try, and the next scheduled run has another.
  [[ $ACTION != finish ]] || return 0

  while ((tries-- > 0)) && a_cluster_waits; do
    # A run that is queued can be urgent, and it syncs the waiting clusters too.
    queued=$(count_queued_runs)
    [[ $queued == 0 ]] || break

    sleep "$PAUSE_SECONDS"
    postern sync --refresh && status=0 || status=$?
    manifests push
  done
  return "$status"
}

job_doctor() {
  local status=0
  manifests restore
  POSTERN_NOTIFY_URL=$(input notify-url) postern doctor --notify || status=$?
  start_rollup_if_due || report warning 'No roll-up could be started, so postern why and postern report can be slow.'
  start_finish_if_due
  return "$status"
}

job_rollup() { postern report --roll-up; }

# Cloudflare has no alarms of its own. The query covers an hour more than the schedule's interval, because runs start late.
job_alarm() {
  local failures hours
  hours=$(input alarm-hours)
  [[ ${hours:=2} =~ ^[1-9][0-9]*$ ]] || fail 2 "${PREFIX}ALARM_HOURS must be a number of hours, like 13."

  failures=$(curl --silent --show-error --fail --header "Authorization: Bearer $CLOUDFLARE_API_TOKEN" \
    "https://api.cloudflare.com/client/v4/accounts/$ACCOUNT/analytics_engine/sql" --data-binary "
    SELECT blob1 AS metric, blob2 AS cluster_name, SUM(_sample_interval * double1) AS total FROM $DATASET
    WHERE timestamp > NOW() - INTERVAL '$hours' HOUR AND (blob1 = 'Undecided' OR blob1 = 'Errors' OR blob1 = 'StoreFailures')
    GROUP BY metric, cluster_name FORMAT JSONEachRow")
  echo "$failures"
  [[ -z $failures ]] || fail 1 'The Worker has counted failures.'
}

declare -F "job_${1:-}" > /dev/null || fail 2 "usage: $0 test|plan|sync|doctor|alarm|rollup"
prepare_job "$1"
"job_$1"
