# shellcheck shell=bash
# What job.sh does differently in GitLab CI/CD.

# shellcheck source=programs.sh source-path=SCRIPTDIR
source postern/ci/programs.sh

MANUAL='See docs/deploy/gitlab.md of postern.'
[[ $CI_PIPELINE_SOURCE != schedule ]] || ACTION=finish
# Where the plan must pass, an intended loss could otherwise never be merged.
[[ ,${CI_MERGE_REQUEST_LABELS:-}, != *,allow-any-loss,* ]] || export "${PREFIX}ALLOW_ANY_LOSS=true"

prepare_job() {
  if [[ ${CI_COMMIT_REF_PROTECTED:-} != true && ${POSTERN_SIGNING_KEY:-}${POSTERN_GITLAB_TOKEN:-} ]]; then
    fail 1 "Every branch can read POSTERN_SIGNING_KEY or POSTERN_GITLAB_TOKEN. Protect and replace them. $MANUAL"
  fi
  install_missing_programs "$1"
  [[ $1 == sync ]] || return 0

  # This job must run after a failed deployment, and GitLab then runs it after failed tests too.
  [[ $ACTION != sync || $(input no-publish) == true ]] || job_test

  # GitLab cannot mask several lines, so the key is a variable of the type File, which holds a path.
  if [[ -f ${POSTERN_SIGNING_KEY:-} ]]; then POSTERN_SIGNING_KEY=$(< "$POSTERN_SIGNING_KEY"); fi

  [[ -z $OUT ]] || is_for_one_policy || push_with_token
}

require_token() { [[ ${POSTERN_GITLAB_TOKEN:-} ]] || fail 1 "This job lacks POSTERN_GITLAB_TOKEN. $MANUAL"; }

# Runners reuse a checkout for other branches, so the token must get into no file, and into no other credential helper.
push_with_token() {
  local server=${CI_SERVER_URL%%://*}://postern@${CI_SERVER_URL#*://}
  require_token

  add_git_setting remote.origin.pushurl "$server/$CI_PROJECT_PATH.git"
  add_git_setting "credential.$server.helper" ''
  # shellcheck disable=SC2016 # Git's shell reads the variable.
  add_git_setting "credential.$server.helper" '!answer() { echo "password=$POSTERN_GITLAB_TOKEN"; }; answer'
}

# <key> <value>, for this process and its children.
add_git_setting() {
  local index=${GIT_CONFIG_COUNT:-0}
  export "GIT_CONFIG_KEY_$index=$1" "GIT_CONFIG_VALUE_$index=$2" GIT_CONFIG_COUNT=$((index + 1))
}

# <path below the project> <JavaScript that has the parsed `answer`> [<value for process.argv>...]
ask_gitlab() {
  local answer
  require_token
  answer=$(curl --silent --show-error --fail --max-time 30 --header @- "$CI_API_V4_URL/projects/$CI_PROJECT_ID/$1" \
    <<< "PRIVATE-TOKEN: $POSTERN_GITLAB_TOKEN") || return
  node --print "const answer = JSON.parse(fs.readFileSync(0)); String($2)" "${@:3}" <<< "$answer"
}

# An approval names no commit, and can outlast a push. So it must be newer than the last push, and not the author's.
approved_commit() {
  local request=merge_requests/$1 author last_push commit pushed_at
  author=$(ask_gitlab "$request" answer.author.id) || return
  last_push=$(ask_gitlab "$request/versions" '[answer[0].head_commit_sha, answer[0].created_at]') || return
  IFS=, read -r commit pushed_at <<< "$last_push"

  ask_gitlab "$request/approvals" 'answer.approved_by.some(({ user, approved_at }) =>
    String(user.id) !== process.argv[1] && Date.parse(approved_at) > Date.parse(process.argv[2])
  ) ? process.argv[3] : ""' "$author" "$pushed_at" "$commit"
}

count_queued_runs() { ask_gitlab "resource_groups/$ID-sync/upcoming_jobs" answer.length; }
