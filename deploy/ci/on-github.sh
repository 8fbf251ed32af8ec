# shellcheck shell=bash
# What job.sh does differently in GitHub Actions.

# shellcheck disable=SC2034 # job.sh uses it.
SUMMARY=$GITHUB_STEP_SUMMARY

report() { echo "::$1::$2" >&2; }

prepare_job() {
  # The job's own token is no substitute: if that could write the branch, so could a workflow of any other branch.
  if [[ $1 == sync && $BRANCH && ${HAS_PUSH_ACCESS:-} != true ]] && ! is_for_one_policy; then
    fail 1 'This job has neither a deploy key nor an App. Run the script in postern/setup.'
  fi
}

# GitHub keeps an approval in the list after its author has requested changes. So only each reviewer's last verdict
# counts. A comment is no verdict, and a dismissed review has the state DISMISSED.
approved_commit() {
  # shellcheck disable=SC2016 # $head is a variable of jq.
  gh pr view "$1" --json headRefOid,reviews --jq '.headRefOid as $head
    | .reviews | map(select(.state | IN("COMMENTED", "PENDING") | not))
    | group_by(.author.login) | map(sort_by(.submittedAt) | last)
    | select(any(.[];
      .state == "APPROVED" and .commit.oid == $head and (.authorAssociation | IN("OWNER", "MEMBER", "COLLABORATOR"))
    )) | $head'
}

# Counts the runs that wait for this one. Scheduled runs and these actions have other queues, and sync no cluster.
# The workflow names a run after its action. The limit is for four queues, each of which holds 100 runs.
count_queued_runs() {
  gh run list --workflow "$WORKFLOW" --branch "$GITHUB_REF_NAME" --status pending --limit 400 --json event,displayTitle \
    --jq 'map(select(.event != "schedule"))
      | map(select(.event != "workflow_dispatch" or (.displayTitle | IN("roll-up", "suspend-policy", "resume-policy") | not)))
      | length'
}

# The hourly job may only read. So it starts a run that may write, which queues behind those of merges.
start_finish_if_due() {
  local plan status=0
  plan=$(postern sync --refresh --dry-run) || status=$?

  if [[ $plan == 'would renew the URLs of '* ]] && ! may_renew; then plan=''; fi

  if [[ $plan ]]; then gh workflow run "$WORKFLOW" --ref "$GITHUB_REF_NAME" -f action=finish; fi
  return "$status"
}

# Whether a renewal can run without an approval, and says why not. A run that waits for one holds up the queue, and with
# it each rollback. A wait timer ends by itself.
may_renew() {
  local rules skipped='The URLs of the webhooks are not renewed' step='start the action finish by hand'
  if ! rules=$(gh api "repos/$GITHUB_REPOSITORY/environments/$ENVIRONMENT" \
    --jq '[.protection_rules[]? | select(.type != "branch_policy" and .type != "wait_timer")] | length'); then
    report warning "$skipped: this job cannot read the environment $ENVIRONMENT. Check that it exists and that the job may read it, or $step."
    return 1
  fi

  [[ $rules != 0 ]] || return 0
  report notice "$skipped: the environment $ENVIRONMENT needs an approval, for which a rollback would have to wait. To renew them, $step."
  return 1
}

start_rollup_if_due() {
  local due
  [[ ${HAS_ROLL_UP_ACTION:-} ]] || return 0
  due=$(postern report --roll-up --dry-run) || return

  [[ -z $due ]] || gh workflow run "$WORKFLOW" --ref "$GITHUB_REF_NAME" -f action=roll-up
}
