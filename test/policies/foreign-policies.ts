/** Policies for Pods that are not written like the shipped ones: each tests several things in one check. */

import { manifestOf } from '#compiler/manifest';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { policy, rule } from '../compiler/prefilter/judge.ts';
import { clusterPolicy, constraint, document } from '../importer/documents.ts';

function imported(...documents) {
  const entries = translate(documents.flatMap((source) => manifestOf(source).documents));
  for (const { refusal } of entries) if (refusal) throw refusal;
  return entries.flatMap(({ policies }) => policies).flatMap(policyDocumentsOf);
}

const SAFE_CONTAINERS = `[{
  "=(securityContext)": {"=(privileged)": false, "=(capabilities)": {"X(add)": "null"}},
  "=(ports)": [{"=(hostPort)": 0}]}]`;

const PATTERN = `validate: {message: unsafe, pattern: {spec: {
  "=(hostPID)": false, "=(volumes)": [{"X(hostPath)": "null"}], "=(securityContext)": {"X(sysctls)": "null"},
  containers: ${SAFE_CONTAINERS}, "=(initContainers)": ${SAFE_CONTAINERS}, "=(ephemeralContainers)": ${SAFE_CONTAINERS}}}}`;

const REGO = `package strict
spec := input.review.object.spec
containers[c] { c := spec.containers[_] }
containers[c] { c := spec.initContainers[_] }
containers[c] { c := spec.ephemeralContainers[_] }
unsafe { spec.hostPID }
unsafe { spec.volumes[_].hostPath }
unsafe { spec.securityContext.sysctls[_] }
unsafe { containers[c]; c.securityContext.privileged }
unsafe { containers[c]; count(c.securityContext.capabilities.add) > 0 }
unsafe { containers[c]; c.ports[_].hostPort > 0 }
violation[{"msg": "unsafe"}] { unsafe }`;

const TEMPLATE = document(
  'templates.gatekeeper.sh/v1',
  'ConstraintTemplate',
  `crd: {spec: {names: {kind: Strict}}}, targets: [{target: admission.k8s.gatekeeper.sh, rego: ${JSON.stringify(REGO)}}]`,
);

const ALL_IN_ONE = `
  !object.spec.?hostPID.orValue(false) && size(object.spec.?securityContext.?sysctls.orValue([])) == 0 &&
  object.spec.?volumes.orValue([]).all(v, !has(v.hostPath) || v.hostPath.path == '/data' &&
    variables.all.all(c, c.?volumeMounts.orValue([]).all(m, m.name != v.name || m.?readOnly.orValue(false)))) &&
  variables.all.all(c, !c.?securityContext.?privileged.orValue(false) &&
    c.?securityContext.?capabilities.?add.orValue([]).all(name, name == 'CHOWN') &&
    c.?ports.orValue([]).all(port, !has(port.hostPort) && port.containerPort != 23))`;

const ALL_CONTAINERS =
  'object.spec.containers + object.spec.?initContainers.orValue([]) + object.spec.?ephemeralContainers.orValue([])';

/** Each gives one policy and its Deny binding. */
export const FOREIGN_POLICIES = {
  "Kyverno's Pod Security level": () => imported(clusterPolicy('validate: {podSecurity: {level: baseline}}')),
  'a pattern of Kyverno': () => imported(clusterPolicy(PATTERN)),
  'a template of Gatekeeper': () => imported(TEMPLATE, constraint()),
  'one expression': () =>
    policy('p', ALL_IN_ONE, {
      variables: [{ name: 'all', expression: ALL_CONTAINERS }],
      matchConstraints: { resourceRules: [rule(['pods', 'pods/ephemeralcontainers'])] },
    }),
};
