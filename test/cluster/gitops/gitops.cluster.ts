/** The files of `sync --out` and `connect` through Flux's substitution, Helm and the ApplicationSet, into a real API server. */

import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { manifestText } from '#fleet/operations';
import { senderManifests } from '#fleet/operations/pods/sender.ts';
import { condaPrograms } from '../../support/conda.ts';
import { mutation, NATIVE, namespace, object, policy, withParam } from '../../support/fixtures/manifests.ts';
import { borrowCluster } from '../harness/borrow.ts';
import { clusterPrograms, SERVER_PROGRAMS } from '../harness/programs.ts';
import { listOf, openProject } from '../harness/project.ts';
import { soon } from '../harness/soon.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');
const programs = await clusterPrograms(console.log, [...SERVER_PROGRAMS, 'gitops']);
const cluster = await borrowCluster();
afterAll(() => cluster.stop());

const gitops = (tool, values, input) =>
  execFileSync(join(programs, 'gitops'), [tool, JSON.stringify(values)], { input, encoding: 'utf8' });
const byName = (text) =>
  Object.fromEntries(
    parseAllDocuments(text)
      .flatMap((one) => one.toJS() ?? [])
      .map((one) => [`${one.kind} ${one.metadata.name}`, one]),
  );

/** As kustomize-controller: object by object, unless one opts out. */
const substituted = (built, POSTERN_TOKEN) =>
  built
    .split(/^---\n/m)
    .map((text) => (text.includes('fluxcd.io/substitute: disabled') ? text : gitops('flux', { POSTERN_TOKEN }, text)))
    .join('---\n');

const variable = (name) => `\${${name}}`;
/** Texts, each with a CEL literal for it. */
const TEXTS = [
  ['$$$', "'$$$'"],
  [variable('POSTERN_TOKEN'), `"${variable('POSTERN_TOKEN')}"`],
  [`\\d${variable('x:=y')}$$`, `r'\\d${variable('x:=y')}$$'`],
  ["it's $${", `'''it's $\${''' // and ${variable('z')}\n`],
  ['{{ .Values.token }} <no value>', "'{{ .Values.token }} <no value>'"],
];
const isListed = (key) => `has(object.data) && object.data[?'${key}'].orValue('') in [${TEXTS.map((one) => one[1])}]`;
const onlyFor = (key) => ({ spec: { matchConditions: [{ name: 'listed', expression: isListed(key) }] } });
const POLICIES = [
  policy('condition', 'false', onlyFor('condition')),
  policy('validation', `!(${isListed('validation')})`),
  policy('native', `!(${isListed('native')})`, NATIVE),
];

async function verdict(key, text) {
  const sent = JSON.stringify(object('ConfigMap', 'a', 'default', { data: { [key]: text } }));
  const answer = await cluster.kubectl(['create', '--dry-run=server', '-f', '-'], sent).catch(String);
  return /ValidatingAdmissionPolicy '(\w+)'/.exec(answer)?.[1] ?? answer.trim();
}

async function expectUnchanged(text) {
  const versions = () => cluster.kubectl(['get', '-f', '-', '-o=custom-columns=:metadata.resourceVersion'], text);
  await cluster.kubectl(['apply', '-f', '-'], text);
  const lines = (await cluster.kubectl(['apply', '-f', '-'], text)).trim().split('\n');
  expect(lines.filter((line) => !line.endsWith(' unchanged'))).toEqual([]);
  const serverSide = () =>
    cluster.kubectl(['apply', '--server-side', '--force-conflicts', '--field-manager=flux', '-f', '-'], text);
  await serverSide();
  const before = await versions();
  await serverSide();
  expect(await versions()).toBe(before);
}

async function exported(project) {
  const token = /POSTERN_TOKEN: "?(\w+)/.exec(await project.run('cat .postern/clusters/prod.yaml'))[1];
  const flux = substituted(await project.run('kubectl kustomize clusters/prod'), token);
  expect(byName(await project.run(`helm template clusters/prod --set-string token=${token}`))).toEqual(byName(flux));
  return flux;
}

describe.skipIf(!helm)('exported files', () => {
  it('keep their meaning, also with whole policies in a prefilter, and a second apply changes nothing', async () => {
    const project = await openProject({ prod: cluster }, helm);
    await project.setPolicies(...POLICIES, mutation('mark', "'$$'", onlyFor('mutation')));
    for (const prefilter of [false, true]) {
      await project.declare({ prod: { kubernetes: '1.36', prefilter, failClosedWithoutProof: true } });
      await project.run('postern sync --out clusters');
      const text = await exported(project);
      expect(text.includes('postern/prefilter')).toBe(prefilter);
      await expectUnchanged(text);
      await soon(() => project.run('postern doctor prod'));
      for (const key of ['condition', 'validation', 'native']) {
        expect(await Promise.all(TEXTS.map(([one]) => verdict(key, one)))).toEqual(TEXTS.map(() => key));
        expect(await verdict(key, '$$')).toContain('created');
      }
      // The server-side apply has taken away the annotation by which kubectl would remove these webhooks.
      await cluster.kubectl(['delete', 'validatingwebhookconfigurations,mutatingwebhookconfigurations', '--all']);
    }
  });

  it('a second apply changes neither the facts sender, nor the file of `connect`', async () => {
    const project = await openProject({ prod: cluster }, helm);
    const limits = withParam({ name: 'limits', namespace: 'default' });
    await cluster.kubectl(['apply', '-f', '-'], listOf([namespace('postern'), object('ConfigMap', 'limits')]));
    await project.setPolicies(policy('limits', 'params != null', { ...limits, ...NATIVE }));
    await project.declare({ prod: { kubernetes: '1.36', facts: 'snapshot' } });
    await project.run('postern publish && postern connect prod');
    await expectUnchanged(await project.run('cat prod-webhooks.yaml'));
    // The server-side apply has taken away the annotation by which kubectl would remove the webhooks of that file.
    await project.run('kubectl --context prod delete -f prod-webhooks.yaml && postern sync --out clusters');
    await expectUnchanged(await exported(project));
    const scope = {
      namespaces: false,
      access: false,
      params: [{ apiVersion: 'v1', resource: 'configmaps', namespace: 'default' }],
    };
    const sender = senderManifests({
      project: { store: 's3://bundles' },
      cluster: 'prod',
      credentials: { kind: 'derived', publicKey: 'key' },
      account: 'postern-facts',
      scope,
      probes: false,
    });
    await expectUnchanged(manifestText(sender.map((one) => ({ object: one, comments: [] }))));
  });

  it('the commands that `join` prints for Argo CD give the chart its token, and keep the other labels', async () => {
    const project = await openProject({ prod: cluster }, helm);
    await project.setPolicies(policy('maps'));
    await project.run(`echo 'out: clusters' >> postern.yaml
      kubectl config use-context prod
      kubectl delete validatingwebhookconfigurations,mutatingwebhookconfigurations --all
      kubectl create namespace argocd
      kubectl -n argocd create secret generic hub
      kubectl -n argocd label secret hub team=shop`);
    const printed = (await project.run('postern join prod')).match(/^ {2}\S.*/gm);
    await project.run(['CLUSTER_SECRET=hub', ...printed.slice(0, -1)].join('\n'));
    const { labels, annotations } = JSON.parse(await project.run('kubectl -n argocd get secret hub -o json')).metadata;
    expect(labels).toEqual({ team: 'shop', 'postern/cluster': 'prod' });

    await project.run('postern sync');
    const token = annotations['postern-token'];
    await project.run(`helm template clusters/prod --set-string token=${token} | kubectl apply -f -`);
    await soon(() => expect(project.run('kubectl create configmap bad')).rejects.toThrow("Policy 'maps'"));

    await project.write('postern/argo-cd.yaml', await readFile('deploy/argo-cd.yaml', 'utf8'));
    const withoutApply = printed.at(-1).replace('| kubectl apply -f -', '');
    const { spec } = parse(await project.run(`REPO_URL=git@git.example:us/fleet.git\n${withoutApply}`));
    expect(spec.template.spec.source.repoURL).toBe('git@git.example:us/fleet.git');
  });
});

describe('the ApplicationSet', async () => {
  const { generators, template, syncPolicy, preservedFields } = parse(
    await readFile('deploy/argo-cd.yaml', 'utf8'),
  ).spec;
  /** Argo CD renders each string by itself. */
  const rendered = (params) =>
    JSON.parse(JSON.stringify(template), (_, value) =>
      typeof value === 'string' && value.includes('{{') ? gitops('template', params, value) : value,
    );
  // applicationset/generators/cluster.go: `metadata` is that of the Secret, without empty maps.
  const local = { name: 'in-cluster', nameNormalized: 'in-cluster', server: 'https://kubernetes.default.svc' };
  const labels = { 'postern/cluster': 'hub' };

  it('has a selector, which leaves out `in-cluster` while that has no Secret', () => {
    const matchExpressions = Object.keys(labels).map((key) => ({ key, operator: 'Exists' }));
    expect(generators).toEqual([{ clusters: { selector: { matchExpressions } } }]);
  });

  // What these fields do was seen with the real controllers: docs/reference/tested.md.
  it("keeps the webhooks if the ApplicationSet is deleted, or a cluster's label is lost", () => {
    expect([syncPolicy.preserveResourcesOnDeletion, template.metadata.finalizers]).toEqual([true, undefined]);
  });

  it('keeps the pause that the manual gives for `postern suspend` under Argo CD', async () => {
    const [, annotation] = /annotate application \S+ (\S+)=true/.exec(
      await readFile('docs/operate/emergency.md', 'utf8'),
    );
    expect(preservedFields.annotations).toContain(annotation);
  });

  it.each([
    [{ annotations: { 'postern-token': '0123' } }, '0123'],
    [{ annotations: { other: 'a' } }, ''],
    [{}, ''],
  ])('with the label and %j, `in-cluster` gets its folder and the token %j', (more, value) => {
    const { metadata, spec } = rendered({ ...local, metadata: { labels, ...more } });
    expect([metadata.name, spec.destination.server, spec.source.path]).toEqual([
      'postern-hub',
      local.server,
      'postern-clusters/hub',
    ]);
    expect(spec.source.helm.parameters).toEqual([{ name: 'token', value, forceString: true }]);
  });
});
