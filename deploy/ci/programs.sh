# shellcheck shell=bash
# Installs the programs that a job calls and that the image of Node lacks. GitHub's runners have them already.

# kubectl runs beside the signing key, so its version is fixed. The checksums are those of
# https://dl.k8s.io/release/<version>/bin/linux/<architecture>/kubectl.sha256.
KUBECTL_VERSION=v1.34.3
KUBECTL_SHA256_AMD64=ab60ca5f0fd60c1eb81b52909e67060e3ba0bd27e55a8ac147cbc2172ff14212
KUBECTL_SHA256_ARM64=46913a7aa0327f6cc2e1cc2775d53c4a2af5e52f7fd8dacbfbfd098e757f19e9

# <job>. A failed installation only warns: a rollback can move the channel without reaching a cluster.
install_missing_programs() {
  local hint='Give the job an image that has it: docs/deploy/gitlab.md#programs-in-the-jobs of postern.'
  [[ $1 == plan || $1 == sync || $1 == doctor ]] || return 0

  if [[ ${KUBECONFIG:-} && -z $OUT ]] && ! command -v kubectl > /dev/null; then
    install_kubectl || report warning "kubectl could not be installed. $hint"
  fi
  if needs_aws "$1" && ! command -v aws > /dev/null; then
    install_aws || report warning "The AWS CLI could not be installed. $hint"
  fi
}

# <job>. The kubeconfig of an EKS cluster gets its token from `aws`.
needs_aws() {
  [[ $1 == sync && $ACTION != suspend && ${POSTERN_SIGNING_KEY_SECRET:-} ]] ||
    { [[ -z $OUT ]] && grep -qsE 'command"?: *"?aws\b' "${KUBECONFIG:-/dev/null}"; }
}

install_kubectl() {
  local folder architecture=amd64 checksum=$KUBECTL_SHA256_AMD64
  [[ $(uname -m) != aarch64 ]] || architecture=arm64 checksum=$KUBECTL_SHA256_ARM64

  folder=$(mktemp -d) &&
    curl --silent --show-error --fail --location --retry 3 --max-time 120 --output "$folder/kubectl" \
      "https://dl.k8s.io/release/$KUBECTL_VERSION/bin/linux/$architecture/kubectl" &&
    sha256sum --check --quiet <<< "$checksum  $folder/kubectl" >&2 &&
    chmod +x "$folder/kubectl" &&
    export PATH=$folder:$PATH
}

install_aws() {
  apt-get update -qq >&2 && DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends awscli >&2
}
