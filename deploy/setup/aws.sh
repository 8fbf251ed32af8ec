#!/usr/bin/env bash
# Sets up a project on AWS and GitHub: bash postern/setup/aws.sh <registry>/postern:<tag>
# It keeps what is there already, so run it again after a failure, and for each upgrade. You need the right to create IAM roles, and to
# administer the repository.
set -euo pipefail
PROGRAMS=aws
# shellcheck source-path=SCRIPTDIR
source "$(dirname "$0")/common.sh"
check_input "$@"

store=$(setting store)
[[ $store =~ ^s3://([^/]+)/?(.*)$ ]] || fail 'the store in postern.yaml is not s3://<bucket>'
bucket=${BASH_REMATCH[1]} prefix=${BASH_REMATCH[2]%/}
stack_suffix=$(tr -cs 'a-zA-Z0-9\n' - <<< "$bucket${prefix:+-$prefix}")
function_stack=$(sed -n 's/^service: *//p' serverless.yml | tr -d '\r')-dev

prepare_repository

# The region of the first run stays: another one would get a second function.
region=$(gh variable list --json name,value --jq '.[] | select(.name == "POSTERN_AWS_REGION") | .value')
region=${region:-${AWS_REGION:-${AWS_DEFAULT_REGION:-$(aws configure get region || true)}}}
[[ $region ]] || fail 'set AWS_REGION to the region of your clusters'
export AWS_REGION=$region AWS_DEFAULT_REGION=$region AWS_PAGER=''

served=$(aws lambda list-functions --output text \
  --query "Functions[?FunctionName=='$function_stack-admission'].Environment.Variables.POSTERN_BUCKET")
[[ -z $served || $served == "$bucket" ]] ||
  fail "the function $function_stack-admission serves the bucket $served: change \"service\" in serverless.yml"

say "the bucket $bucket in $region"
aws s3api head-bucket --bucket "$bucket" > /dev/null 2>&1 ||
  aws cloudformation deploy --stack-name "postern-bucket-$stack_suffix" --template-file postern/aws/bucket.yaml \
    --parameter-overrides "Bucket=$bucket" "Prefix=${prefix:+$prefix/}"

say 'the function'
npm install --ignore-scripts
npx osls deploy
if [[ -z $(setting url) ]]; then
  url=$(aws lambda get-function-url-config --function-name "$function_stack-admission" --query FunctionUrl --output text)
  set_setting url "${url%/}"
fi

build_image "$1"

say 'the roles of the workflow'
providers=$(aws iam list-open-id-connect-providers --output text)
[[ $providers == */token.actions.githubusercontent.com* ]] ||
  aws iam create-open-id-connect-provider --url https://token.actions.githubusercontent.com --client-id-list sts.amazonaws.com
repository=$(gh api 'repos/{owner}/{repo}' --jq .full_name)
aws cloudformation deploy --stack-name "postern-github-$stack_suffix" --template-file postern/aws/github.yaml \
  --capabilities CAPABILITY_IAM --no-fail-on-empty-changeset --parameter-overrides "Bucket=$bucket" "Prefix=${prefix:+$prefix/}" \
  "Repository=$repository" "Environment=$ENVIRONMENT" "FunctionStack=$function_stack"

# Sets a variable of the repository to an output of that stack.
set_role() {
  local role
  role=$(aws cloudformation describe-stacks --stack-name "postern-github-$stack_suffix" --output text \
    --query "Stacks[0].Outputs[?OutputKey=='$2'].OutputValue")
  gh variable set "$1" --body "$role"
}
set_role POSTERN_AWS_READ_ROLE ReadRole
set_role POSTERN_AWS_WRITE_ROLE WriteRole
gh variable set POSTERN_AWS_REGION --body "$region"

upload_signing_key
protect_branch
say "done: the function is at $(setting url)"
