/** What the people of a team do in their world, and what must be true after each step. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { readPage } from '../../support/documentation.ts';
import { soon } from '../harness/soon.ts';
import { callApi } from './api.ts';
import { mustBash } from './shell.ts';
import { runWorkflow } from './workflow.ts';

/** For checks that start no process. */
const promptly = (check) => vi.waitFor(check, { timeout: 100_000, interval: 200 });

export const [VIOLATOR, COMPLIANT] = [true, false];
export const DENIAL = 'privileged containers are not allowed';

const OWN_OBJECTS = [
  '/api/v1/namespaces/shop',
  '/apis/apps/v1/namespaces/shop/deployments/shop',
  '/apis/networking.k8s.io/v1/namespaces/shop/ingresses/shop',
  '/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/apps',
  '/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/flux-system',
  '/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/flux-system',
];

/** The code blocks below a heading of the manual. */
export async function manual(heading, path = 'docs/start/production.md') {
  const page = readPage(path);
  const [section] = page.split(`\n## ${heading}\n`)[1].split('\n## ');
  return [...section.matchAll(/^```.*\n([^`]*)^```/gm)].map(([, body]) => body);
}

export function createTeam(world) {
  const { github, clusters } = world;
  const project = join(world.clone, 'admission');
  /** The versions of the team's own objects, by cluster. */
  const own = {};
  let branches = 0;

  const run = (script, variables = {}) => mustBash(script, project, { ...world.laptop, ...variables });
  const versionsIn = (name) =>
    Promise.all(OWN_OBJECTS.map(async (path) => (await callApi(clusters[name].server, path)).metadata.resourceVersion));
  const create = (name, path, object) =>
    callApi(clusters[name].server, `${path}?dryRun=All`, object).then(() => 'admitted', String);

  async function workflow(event, branch, jobs, options) {
    const ran = await runWorkflow(world, event, await github.tip(branch), options);
    expect(ran.jobs, ran.log).toEqual(jobs);
    return ran.log;
  }

  async function push() {
    const branch = `change-${++branches}`;
    await run(`git add --all; git commit -qm '${branch}'; git push -q origin HEAD:refs/heads/${branch}`);
    return branch;
  }

  const team = {
    run,
    push,
    workflow,
    async edit(path, change) {
      const before = await readFile(join(project, path), 'utf8').catch(() => '');
      expect(change(before)).not.toBe(before);
      await writeFile(join(project, path), change(before));
    },
    async addCluster(name, options) {
      await world.addCluster(name, options);
      own[name] = await soon(async () => {
        await clusters[name].flux.check();
        return versionsIn(name);
      });
    },
    /** A pull request with a green plan, and its merge. Without a branch, of all changes in the clone. Resolves to the logs. */
    async merge(pushed, results = {}) {
      const branch = pushed ?? (await push());
      const plan = await workflow(
        'pull_request',
        branch,
        { test: 'success', plan: 'success' },
        { labels: results.labels },
      );
      await github.merge(branch);
      const { deploy = 'success', sync = 'success' } = results;
      return { plan, sync: await workflow('push', 'master', { test: 'success', deploy, sync }) };
    },
    /** For a change whose plan would show nothing new. */
    async mergeWithoutPlan() {
      await github.merge(await push());
      await workflow('push', 'master', { test: 'success', deploy: 'success', sync: 'success' });
    },
    /** Runs a script that ends with `gh workflow run`, and then that run. */
    async dispatch(script, jobs = { sync: 'success' }) {
      await run(script);
      return workflow('workflow_dispatch', 'master', jobs, { inputs: github.dispatched.pop() });
    },
    /** `admitted`, or the error. The first policy denies only with this label. */
    pod: (cluster, privileged, name = 'web') =>
      create(cluster, '/api/v1/namespaces/default/pods', {
        metadata: { name, labels: { 'postern/enforce': 'true' } },
        spec: { containers: [{ name: 'web', image: 'nginx:1.29', securityContext: { privileged } }] },
      }),
    ingress: (cluster, host) =>
      create(cluster, '/apis/networking.k8s.io/v1/namespaces/default/ingresses', {
        metadata: { name: 'web' },
        spec: { rules: [{ host }] },
      }),
    /** Waits for Flux. Then each cluster has the team's objects as they were, and judges Pods. */
    async expectEnforcing(denial = DENIAL) {
      for (const name of Object.keys(clusters)) {
        await promptly(clusters[name].flux.check);
        await promptly(async () => expect(await team.pod(name, VIOLATOR)).toContain(denial));
        expect(await team.pod(name, COMPLIANT)).toBe('admitted');
        expect(await versionsIn(name)).toEqual(own[name]);
      }
    },
    /** Waits until `status` is green for somebody without a kubeconfig. */
    expectStatus: () =>
      soon(async () => {
        // A sender probes once a minute, and after a change of any webhook configuration. An empty one saves that minute.
        const path = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
        for (const { server } of Object.values(clusters))
          await callApi(server, path, { metadata: { generateName: 'empty-' } });
        await run('postern status', { KUBECONFIG: '/dev/null' });
      }),
    /**
     * All of that, and the Pods are ready, `status` and the hourly `doctor` are green, and IAM has refused nothing.
     *
     * Set `needsNewRights` if the last merge gave the sender a new right. The sender can see the new policies before
     * Flux has applied that right. Then its audit fails, and so does `doctor`, until the sender has tried again.
     */
    async expectHealthy({ needsNewRights = false } = {}) {
      await team.expectEnforcing();
      for (const { pods } of Object.values(clusters)) await promptly(pods.check);
      await team.expectStatus();

      const expectGreenDoctor = () => workflow('schedule', 'master', { doctor: 'success' });
      await (needsNewRights ? soon(expectGreenDoctor) : expectGreenDoctor());

      // Whether a roll-up is due depends on how long the story has taken.
      expect(github.dispatched.splice(0).filter(({ action }) => action !== 'roll-up')).toEqual([]);
      expect(Object.values(clusters).flatMap(({ pods }) => pods.crashes)).toEqual([]);
      expect(world.aws.refused).toEqual([]);
    },
  };
  return team;
}
