#!/usr/bin/env bash
# `postern check` for an application's repository, by the policies of this project. It takes the flags of that command.
# The pre-commit hook runs this file, and so does job.sh. `postern init --upgrade` replaces it.
set -euo pipefail

project=$(cd "$(dirname "$0")/../.." && pwd)
flags=(--project "$project" --render)
mode=(--missing-facts skip)

cluster='' previous=''
for argument in "$@"; do
  if [ "$previous" = --cluster ]; then cluster=$argument; fi
  case $argument in
    --cluster=*) cluster=${argument#*=} ;;
    --missing-facts | --missing-facts=*) mode=() ;;
    --) break ;;
  esac
  previous=$argument
done

# The platform team can keep a cluster's Namespaces and params here, so that no application has to.
if [[ $cluster =~ ^[a-z0-9][a-z0-9.-]*$ && -d $project/cluster-objects/$cluster ]]; then
  flags+=(--cluster-objects "$project/cluster-objects/$cluster")
fi

# The Bash of macOS takes an empty array for an unset variable.
exec node "$project/postern/postern.mjs" check "${flags[@]}" ${mode[@]+"${mode[@]}"} "$@"
