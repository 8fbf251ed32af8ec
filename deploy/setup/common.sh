# shellcheck shell=bash
# The parts of aws.sh and cloudflare.sh that are the same: the project, the image, and the repository on GitHub.
# Lists are read into variables before they are searched, so that a failed call stops the script and never counts as "not there".
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit

# The environment of GitHub whose jobs may sign and deploy.
ENVIRONMENT=postern

say() { printf '\n== %s\n' "$1"; }
fail() { echo "$1" >&2 && exit 2; }
has_line() { grep -qxF -- "$1" <<< "$2"; }

# Prints a top-level field of postern.yaml.
setting() { sed -n "s/^$1: *//p" postern.yaml | sed 's/ *#.*//' | tr -d "\"'\r"; }

# Sets one, also where it is commented out.
set_setting() {
  local text
  text=$(awk -v name="$1" -v value="$2" '
    $0 ~ "^(# )?" name ": " { if (!done) print name ": " value; done = 1; next }
    { print }
    END { if (!done) print name ": " value }' postern.yaml)
  printf '%s\n' "$text" > postern.yaml
}

# Stops before anything is made unless the image is the one argument, and the programs in $PROGRAMS are there.
check_input() {
  local program
  [[ $# == 1 && $1 =~ ^[a-z0-9][A-Za-z0-9._:/-]*:[A-Za-z0-9._-]+$ ]] ||
    fail "usage: bash $0 <registry>/postern:<tag>    (an image to build and push; clusters must be able to pull it)"
  for program in git gh docker npm ssh-keygen $PROGRAMS; do
    command -v "$program" > /dev/null || fail "$program is not installed"
  done
  [[ $(setting branch) ]] || fail 'postern.yaml has no "branch": see docs/operate/upgrade.md of postern'
}

build_image() {
  say "the image $1"
  docker build --file postern/Dockerfile --build-arg BUILT=postern --tag "$1" --push .
  set_setting image "$1"
}

# Makes a private repository if the project is in none, and the environment that only main may use.
prepare_repository() {
  local names path="repos/{owner}/{repo}/environments"
  say "the environment $ENVIRONMENT on GitHub"
  git rev-parse --git-dir > /dev/null 2>&1 || git init --initial-branch main
  [[ $(git remote) ]] || gh repo create --private --source "$(git rev-parse --show-toplevel)"
  names=$(gh api --paginate "$path" --jq '.environments[].name')
  has_line "$ENVIRONMENT" "$names" || gh api --silent --method PUT "$path/$ENVIRONMENT" \
    -F 'deployment_branch_policy[protected_branches]=false' -F 'deployment_branch_policy[custom_branch_policies]=true'
  names=$(gh api "$path/$ENVIRONMENT/deployment-branch-policies" --jq '.branch_policies[].name')
  has_line main "$names" || gh api --silent "$path/$ENVIRONMENT/deployment-branch-policies" -f name=main
  secrets=$(gh secret list --env "$ENVIRONMENT" --json name --jq '.[].name')
}

# A key that CI has stays: the one on this machine can be older.
upload_signing_key() {
  local variables
  variables=$(gh variable list --json name --jq '.[].name')
  if has_line POSTERN_SIGNING_KEY "$secrets" || has_line POSTERN_SIGNING_KEY_SECRET "$variables"; then return; fi
  say 'the signing key'
  gh secret set POSTERN_SIGNING_KEY --env "$ENVIRONMENT" < .postern/signing-key.pem
  echo 'Move .postern/signing-key.pem into your password manager: only the workflow needs it.'
}

# Clusters apply whatever this branch holds, so only a deploy key may write it.
protect_branch() {
  local branch names keys
  branch=$(setting branch)
  say "the branch $branch"
  if ! has_line POSTERN_DEPLOY_KEY "$secrets"; then
    keys=$(mktemp -d)
    ssh-keygen -q -t ed25519 -N '' -C postern -f "$keys/key"
    gh repo deploy-key add "$keys/key.pub" --allow-write --title postern
    gh secret set POSTERN_DEPLOY_KEY --env "$ENVIRONMENT" < "$keys/key"
    rm -r "$keys"
  fi
  names=$(gh api --paginate 'repos/{owner}/{repo}/rulesets' --jq '.[].name')
  has_line "$branch" "$names" || gh api --silent 'repos/{owner}/{repo}/rulesets' --input - << JSON
{
  "name": "$branch",
  "target": "branch",
  "enforcement": "active",
  "conditions": {"ref_name": {"include": ["refs/heads/$branch"], "exclude": []}},
  "rules": [{"type": "creation"}, {"type": "update"}, {"type": "deletion"}, {"type": "non_fast_forward"}],
  "bypass_actors": [{"actor_id": null, "actor_type": "DeployKey", "bypass_mode": "always"}]
}
JSON
}
