/** A joined cluster `prod` with its project and its function. A story changes `state`, and then delivers it. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parse, stringify } from 'yaml';
import { inEnv, mutation, NATIVE, object, policy } from '../../support/fixtures/manifests.ts';
import { openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';
import { expectEqualToFiles, verdictOn } from './judge.ts';

export const FAIL_MODES = {
  open: { failClosed: false, prefilter: false },
  prefilter: { failClosed: false },
  failClosed: { prefilter: false, failClosedWithoutProof: true },
};

const ALL_KINDS = { apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*'] };

/** Denies each object of postern's folder. It spares the probe, and the roles with which the tests sync. */
const NOT_OURS = `!has(request.name) || !request.name.contains('postern') || request.resource.resource == 'ingressclasses' ||
  request.name in ['postern-sync', 'postern-plan', 'postern-impact']`;

export const againstOurObjects = (name, more = {}) =>
  policy(name, NOT_OURS, { ...more, spec: { matchConstraints: { resourceRules: [ALL_KINDS] } } });

const conditionsNamed = (names) => ({
  matchConditions: names.map((name) => ({ name, expression: `request.userInfo.username != '${name}'` })),
});

/**
 * `violator` is the name that the newest policies deny. A `trial` and a `mutation` have a namespace selector, which
 * gives them a webhook whose name depends on it.
 */
function policiesOf({ violator, conditions, trial, mutatedEnv, broad, more = [] }) {
  const names = { spec: conditionsNamed(conditions) };
  return [
    policy('names', `object.metadata.name != '${violator}'`, names),
    policy('copied', "object.metadata.name != 'copied'", { ...names, ...NATIVE }),
    ...(trial ? [policy('trial', 'false', { resources: ['serviceaccounts'], ...inEnv(trial) })] : []),
    ...(mutatedEnv ? [mutation('mark', "'x'", inEnv(mutatedEnv))] : []),
    ...(broad ? [againstOurObjects('broad', broad === 'native' ? NATIVE : {})] : []),
    ...more,
  ];
}

/** `applierOf` makes one of appliers.ts for a project. `programs` are further folders for the path. */
export async function openStage(cluster, applierOf, ...programs) {
  const project = await openProject({ prod: cluster }, ...programs);
  const read = async () => parse(await readFile(join(project.cwd, 'postern.yaml'), 'utf8'));
  const { prefilter: _, clusterDefaults: __, ...initial } = await read();
  const common = { ...initial, image: 'registry.example/postern:1', timeoutSeconds: 25 };
  await project.write('postern.yaml', stringify({ ...common, out: 'clusters' }));
  await project.run('kubectl config use-context prod && postern join prod --context prod');
  const joined = (await read()).clusters.prod;

  const applier = applierOf(project);
  const state = { violator: 'bad-0', conditions: ['first', 'second'], trial: 'a', failMode: 'open', variables: ['A'] };
  let stopFunction = project.stopFunction;

  async function declare() {
    const pod = { env: state.variables.map((name) => ({ name, value: '1' })) };
    const prod = { ...joined, ...FAIL_MODES[state.failMode], sender: !state.lacksSender, facts: state.facts, pod };
    await project.write('postern.yaml', stringify({ ...common, clusters: { prod } }));
    await project.setPolicies(...policiesOf(state));
  }

  const violatorVerdict = () => verdictOn(cluster, object('ConfigMap', state.violator));
  return {
    ...project,
    cluster,
    applier,
    state,
    /** As CI does it, without access to the cluster. */
    async exportFiles() {
      await declare();
      return project.run('KUBECONFIG=/dev/null postern sync --out clusters --allow-any-loss');
    },
    async syncDirectly(code = 0) {
      await declare();
      return project.run('postern sync --allow-any-loss', code);
    },
    async reconcile() {
      await expectEqualToFiles(cluster, await applier.reconcile());
    },
    stopFunction: () => stopFunction(),
    async startFunction() {
      stopFunction = await project.start('postern serve');
    },
    expectEnforcing: () => soon(async () => expect(await violatorVerdict()).toContain("Policy 'names'")),
    expectOpen: () => soon(async () => expect(await violatorVerdict()).toBe('admitted')),
  };
}
