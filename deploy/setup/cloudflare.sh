#!/usr/bin/env bash
# Sets up a project on Cloudflare and GitHub: bash postern/setup/cloudflare.sh <registry>/postern:<tag>
# It keeps what is there already, so run it again after a failure, and for each upgrade. The first run asks for an API token of the
# template "Create additional tokens", makes the two tokens of the workflow with it, and stores it nowhere.
set -euo pipefail
PROGRAMS='curl jq openssl'
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/common.sh"
check_input "$@"

store=$(setting store)
[[ $store =~ ^r2://([^./]+)\.?([^/]*)/([^/]+) ]] || fail 'the store in postern.yaml is not r2://<account>/<bucket>'
account=${BASH_REMATCH[1]} jurisdiction=${BASH_REMATCH[2]} bucket=${BASH_REMATCH[3]}

r2_bucket() { npx wrangler r2 bucket "$@" ${jurisdiction:+--jurisdiction "$jurisdiction"}; }

# The token goes through a file descriptor, because other users can read a command line.
call_api() {
  curl --silent --show-error --fail-with-body --header @<(echo "Authorization: Bearer $token") \
    --header 'Content-Type: application/json' "https://api.cloudflare.com/client/v4/user/tokens$1" "${@:2}"
}

# Makes a token, and stores it as secrets of GitHub: <name> <right on the bucket> <rights on the account, as JSON> [flags of gh secret set].
make_token() {
  local request made value
  request=$(jq --arg name "$1" --arg onBucket "$2" --argjson onAccount "$3" \
    --arg account "com.cloudflare.api.account.$account" \
    --arg bucket "com.cloudflare.edge.r2.bucket.${account}_${jurisdiction:-default}_$bucket" '
    def group($wanted): first(.result[] | select(.name == $wanted) | {id}) // error("Cloudflare has no permission \($wanted)");
    {name: $name, policies: [
      {effect: "allow", resources: {($bucket): "*"}, permission_groups: [group($onBucket)]},
      {effect: "allow", resources: {($account): "*"}, permission_groups: [group($onAccount[])]}
    ]}' <<< "$groups")
  made=$(call_api '' --data "$request") || fail "Cloudflare made no token: $made"
  value=$(jq --exit-status --raw-output .result.value <<< "$made")
  # For the S3 API of R2, the key ID is the token's ID, and the secret is the SHA-256 of its value.
  jq --raw-output .result.id <<< "$made" | gh secret set POSTERN_STORE_ACCESS_KEY_ID "${@:4}"
  printf %s "$value" | openssl dgst -sha256 -r | cut -d ' ' -f 1 | gh secret set POSTERN_STORE_SECRET_ACCESS_KEY "${@:4}"
  gh secret set POSTERN_CLOUDFLARE_API_TOKEN "${@:4}" <<< "$value"
}

prepare_repository
npm install --ignore-scripts

say "the bucket $bucket"
r2_bucket info "$bucket" || r2_bucket create "$bucket"
rules=$(r2_bucket lifecycle list "$bucket")
[[ $rules == *old-violations* ]] || r2_bucket lifecycle add "$bucket" old-violations violations/ --expire-days 30 --force

say 'the function'
npx wrangler deploy --config wrangler.store.toml
deployed=$(mktemp)
WRANGLER_OUTPUT_FILE_PATH=$deployed npx wrangler deploy
if [[ -z $(setting url) ]]; then
  url=$(jq --slurp --raw-output '[.[] | select(.type == "deploy") | .targets[]? | select(startswith("https://"))][0] // ""' "$deployed")
  [[ $url ]] || fail 'write the address of the Worker into postern.yaml as "url", and run this again'
  set_setting url "$url"
fi
rm "$deployed"

build_image "$1"

# The secret of the environment is set last, so a run that failed before it starts again here.
if ! has_line POSTERN_CLOUDFLARE_API_TOKEN "$secrets"; then
  say 'the tokens of the workflow'
  read -rsp 'Paste the API token of the template "Create additional tokens": ' token
  groups=$(call_api /permission_groups) || fail "Cloudflare refused the token: $groups"
  make_token "postern $bucket plan" 'Workers R2 Storage Bucket Item Read' '["Account Analytics Read"]'
  make_token "postern $bucket sync" 'Workers R2 Storage Bucket Item Write' \
    '["Workers Scripts Write", "Workers R2 Storage Read", "Account Settings Read"]' --env "$ENVIRONMENT"
  echo 'Now delete the token that you pasted, in the dashboard.'
fi

upload_signing_key
protect_branch
say "done: the function is at $(setting url)"
