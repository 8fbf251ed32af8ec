# shellcheck shell=bash disable=SC2154 # common.sh reads the arguments.
# The repository on GitHub: first the checks, which change nothing, then the environment, the branch of the manifests, and the signing key.
# aws.sh and cloudflare.sh include this. For another cloud, run it by itself: bash postern/setup/github.sh

if [[ ${BASH_SOURCE[0]} == "$0" ]]; then
  set -euo pipefail
  PROGRAMS=''
  # shellcheck source=common.sh source-path=SCRIPTDIR
  source "$(dirname "$0")/common.sh"
fi

name=$(setting name)
# The environment whose jobs may sign and deploy, the start of the names of the repository's variables, and the workflow.
ENVIRONMENT=${name:+$name-}postern
VARIABLES=POSTERN_$(tr '[:lower:]' '[:upper:]' <<< "${name:+${name}_}")
WORKFLOW=.github/workflows/policies${name:+-$name}.yml
BRANCH=$(setting branch)
API='repos/{owner}/{repo}'
OWN_NAME='give this project names of its own (docs/guides/ci.md#two-projects of postern)'
USE_APP='use --app (docs/guides/gitops.md#the-branch of postern)'

risks=''
risk() { risks+="warning: $1"$'\n'; }

# Prints the value of a variable, or nothing: <name> [flags of gh variable list].
variable() { gh variable list "${@:2}" --json name,value --jq ".[] | select(.name == \"$1\") | .value"; }

# Makes a private repository if the project is in none, and nothing else. Sets `repository`, `default_branch` and `secrets`.
check_repository() {
  local about owner_type
  say 'the checks of the repository'
  git rev-parse --git-dir > /dev/null 2>&1 || git init --initial-branch main
  root=$(git rev-parse --show-toplevel)
  check_other_projects
  [[ $(git remote) ]] || gh repo create --private --source "$root"
  about=$(gh api "$API" --jq '"\(.full_name) \(.owner.type) \(.default_branch // "")"')
  read -r repository owner_type default_branch <<< "$about"
  require_form 'the name of the repository' "$repository" '[A-Za-z0-9_.-]+/[A-Za-z0-9_.-]+'
  require_form 'the default branch' "$default_branch" '[^[:space:]]+'
  ruleset=$(gh api --paginate "$API/rulesets?includes_parents=false" --jq ".[] | select(.name == \"$BRANCH\") | .id") ||
    fail "cannot read the rulesets, and only one of these protects the branch $BRANCH. A private repository needs a paid plan"
  check_default_branch
  check_environment
  check_signing_key
  check_ruleset
  if [[ $app_id ]]; then
    grep -q POSTERN_APP_ID "$root/$WORKFLOW" || fail "$WORKFLOW cannot use an App: take the one from \"postern init --upgrade .\""
  else
    check_deploy_keys "$owner_type"
  fi
  # Once the workflow has the signing key, stopping would protect nothing, and would hold back an upgrade.
  [[ -z $risks || $accepts_risks || $has_signing_key ]] || fail "${risks}Nothing was set up. Change that, or add --accept-risks."
  [[ $has_commits ]] || risk "the repository is empty. After your first push, require pull requests for $default_branch: whoever can push to it can read the signing key"
}

# A copy of a project's folder has the names of the original.
check_other_projects() {
  local own folder files file field
  own=$(git rev-parse --show-prefix)
  if [[ -f $root/$WORKFLOW ]]; then
    folder=$(sed -n 's/^    working-directory: *//p' "$root/$WORKFLOW" | tr -d "\"'\r")
    [[ $root/$folder -ef . || ! -f $root/$folder/postern.yaml ]] || fail "$WORKFLOW runs for the project in ./$folder: $OWN_NAME"
  fi
  files=$(git -C "$root" -c core.quotePath=false ls-files --cached --others --exclude-standard ':(glob)**/postern.yaml')
  while IFS= read -r file; do
    [[ -f $root/$file && $file != "${own}postern.yaml" ]] || continue
    for field in store branch; do
      [[ $(setting "$field" "$root/$file") != "$(setting "$field")" ]] || fail "$file has the same $field: each project needs its own"
    done
  done <<< "$files"
}

# Whoever can push to the default branch can run a job that has the signing key.
check_default_branch() {
  local synced='' rules is_classic
  [[ ! -f $root/$WORKFLOW ]] || synced=$(sed -n "s|.*github.ref == 'refs/heads/\([^ ]*\)' .*|\1|p" "$root/$WORKFLOW" | sed -n "s/''/'/g; 1p")
  has_commits=$(gh api "$API/branches?per_page=1" --jq '.[].name')
  if [[ -z $has_commits ]]; then
    # The first branch that is pushed becomes the default.
    default_branch=${synced:-$default_branch}
    return
  fi
  [[ ${synced:-$default_branch} == "$default_branch" ]] ||
    fail "$WORKFLOW syncs $synced, but the default branch is $default_branch: see docs/guides/ci.md#the-default-branch of postern"
  rules=$(gh api --paginate "$API/rules/branches/$default_branch" --jq '.[] | select(.type == "pull_request" or .type == "update") | .type')
  [[ -z $rules ]] || return 0
  is_classic=$(gh api "$API/branches/$default_branch" --jq .protection.enabled)
  [[ $is_classic != true ]] ||
    rules=$(gh api "$API/branches/$default_branch/protection" --jq '.required_pull_request_reviews // .restrictions // empty')
  [[ $rules ]] || risk "the default branch $default_branch is not protected, so whoever can push can read the signing key. Require pull requests for it"
}

check_environment() {
  local others
  secrets='' allowed_branches=''
  is_limited=$(gh api --paginate "$API/environments" \
    --jq ".environments[] | select(.name == \"$ENVIRONMENT\") | .deployment_branch_policy.custom_branch_policies == true")
  [[ $is_limited ]] || return 0
  [[ $is_limited == true ]] || fail "the environment $ENVIRONMENT is open to other branches: in its settings, select only $default_branch"
  allowed_branches=$(gh api --paginate "$API/environments/$ENVIRONMENT/deployment-branch-policies" --jq '.branch_policies[].name')
  others=$(grep -vxF -- "$default_branch" <<< "$allowed_branches" || true)
  [[ -z $others ]] || risk "jobs of ${others//$'\n'/, } can read the signing key too. Remove that from the environment $ENVIRONMENT"
  secrets=$(gh secret list --env "$ENVIRONMENT" --json name --jq '.[].name')
  [[ $app_id ]] || app_id=$(variable POSTERN_APP_ID --env "$ENVIRONMENT")
}

# A key that CI has stays: the one on this machine can be older.
check_signing_key() {
  local public
  # With a key in a service, the private key on this machine is for emergencies, and must not reach CI.
  if [[ $(setting signingKey) == *://* ]] || grep -q '^[^#]*ed25519-sha256:' postern.yaml; then
    has_signing_key=true
    ! has_line POSTERN_SIGNING_KEY "$secrets" ||
      echo "warning: the secret POSTERN_SIGNING_KEY of $ENVIRONMENT signs in place of the key in a service" >&2
    return 0
  fi
  has_signing_key=$(variable "${VARIABLES}SIGNING_KEY_SECRET")
  if has_line POSTERN_SIGNING_KEY "$secrets"; then has_signing_key=true; fi
  [[ -z $has_signing_key ]] || return 0
  public=$(node --print "require('crypto').createPrivateKey(fs.readFileSync(0)).export({format: 'jwk'}).x" \
    2> /dev/null < .postern/signing-key.pem) || fail '.postern/signing-key.pem is missing, or is not a private key'
  grep -qF "ed25519:$public" postern.yaml || fail '.postern/signing-key.pem belongs to none of the "publicKeys" in postern.yaml'
}

# A ruleset that exists keeps the team's changes, unless --app replaces it.
check_ruleset() {
  local is_intact
  [[ $ruleset && -z $app_key ]] || return 0
  is_intact=$(gh api "$API/rulesets/$ruleset" --jq ".enforcement == \"active\" and any(.rules[]; .type == \"update\")
    and any(.conditions.ref_name.include[]; . == \"refs/heads/$BRANCH\") and [.bypass_actors[].actor_type] == [\"$(writer_type)\"]")
  [[ $is_intact == true ]] || risk "the ruleset $BRANCH does not limit that branch to the workflow. Delete it, and run this again"
}

writer_type() { if [[ $app_id ]]; then echo Integration; else echo DeployKey; fi; }

# A ruleset cannot tell deploy keys apart. Those of other projects of postern are no further risk: the same branch guards their secrets.
check_deploy_keys() {
  local are_allowed others
  if [[ $1 == Organization ]]; then
    # GitHub shows this only to owners. For others, adding the key fails, which is still before anything is made in the cloud.
    are_allowed=$(gh api 'orgs/{owner}' --jq .deploy_keys_enabled_for_repositories)
    [[ $are_allowed != false ]] || fail "the organization forbids deploy keys: $USE_APP"
  fi
  others=$(gh api --paginate "$API/keys" --jq '.[] | select(.read_only | not) | .title | select(test("^([a-z0-9]+-)?postern$") | not)')
  [[ -z $others ]] ||
    risk "these deploy keys can write the manifests of all clusters: ${others//$'\n'/, }. Replace them with read-only keys, or $USE_APP"
}

make_environment() {
  local path=$API/environments/$ENVIRONMENT
  say "the environment $ENVIRONMENT, for the branch $default_branch"
  [[ $is_limited ]] || gh api --silent --method PUT "$path" \
    -F 'deployment_branch_policy[protected_branches]=false' -F 'deployment_branch_policy[custom_branch_policies]=true'
  has_line "$default_branch" "$allowed_branches" || gh api --silent "$path/deployment-branch-policies" -f "name=$default_branch"
}

# Clusters apply whatever this branch holds, so only the workflow may write it.
protect_branch() {
  say "the branch $BRANCH"
  if [[ -z $ruleset ]]; then
    write_ruleset POST "$API/rulesets"
  elif [[ $app_key ]]; then
    write_ruleset PUT "$API/rulesets/$ruleset"
  fi
  if [[ $app_key ]]; then
    gh secret set POSTERN_APP_KEY --env "$ENVIRONMENT" <<< "$app_key"
    gh variable set POSTERN_APP_ID --env "$ENVIRONMENT" --body "$app_id"
  fi
  if has_line POSTERN_DEPLOY_KEY "$secrets"; then
    [[ -z $app_id ]] || remove_deploy_key
  else
    [[ $app_id ]] || add_deploy_key
  fi
}

# <method> <path>
write_ruleset() {
  gh api --silent --method "$1" "$2" --input - << JSON
{
  "name": "$BRANCH",
  "target": "branch",
  "enforcement": "active",
  "conditions": {"ref_name": {"include": ["refs/heads/$BRANCH"], "exclude": []}},
  "rules": [{"type": "creation"}, {"type": "update"}, {"type": "deletion"}, {"type": "non_fast_forward"}],
  "bypass_actors": [{"actor_id": ${app_id:-null}, "actor_type": "$(writer_type)", "bypass_mode": "always"}]
}
JSON
}

add_deploy_key() {
  key_folder=$(mktemp -d)
  trap 'rm -r "$key_folder"' EXIT
  ssh-keygen -q -t ed25519 -N '' -C "$ENVIRONMENT" -f "$key_folder/key"
  gh repo deploy-key add "$key_folder/key.pub" --allow-write --title "$ENVIRONMENT" ||
    fail "GitHub did not take the deploy key. If your organization forbids these, $USE_APP"
  gh secret set POSTERN_DEPLOY_KEY --env "$ENVIRONMENT" < "$key_folder/key"
}

# A read-only key with the same title is that of a cluster's Flux.
remove_deploy_key() {
  local ids id
  ids=$(gh api --paginate "$API/keys" --jq ".[] | select(.title == \"$ENVIRONMENT\" and (.read_only | not)) | .id")
  for id in $ids; do gh repo deploy-key delete "$id"; done
  gh secret delete POSTERN_DEPLOY_KEY --env "$ENVIRONMENT"
}

upload_signing_key() {
  [[ -z $has_signing_key ]] || return 0
  say 'the signing key'
  gh secret set POSTERN_SIGNING_KEY --env "$ENVIRONMENT" < .postern/signing-key.pem
  echo 'Move .postern/signing-key.pem into your password manager: only the workflow needs it.'
}

# The risks come last, where the output of the other programs does not hide them.
finish() {
  say "done: the function is at $(setting url)"
  printf %s "$risks" >&2
}

if [[ ${BASH_SOURCE[0]} == "$0" ]]; then
  # The steps of the platform have built the image, if one was needed.
  has_image=$(setting image)
  check_input "$@"
  check_repository
  make_environment
  protect_branch
  build_image
  upload_signing_key
  finish
fi
