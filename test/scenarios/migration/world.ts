/**
 * A fleet that moves from Kyverno. The import, its folder, the compiler, the engine and the steps are the real ones.
 * The clusters are lists of objects, and Kyverno is `deniedByKyverno`, which knows only the rules of this file.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { readManifests } from '#authoring/files';
import { assumedCluster, decideThroughPhases, simulate, submit } from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import { loadManifests, manifestOf } from '#compiler/manifest';
import { viewOf } from '#engine/policy';
import { importedPolicies, leftToDo, openFolder, readSavedOriginals, runFleetImport } from '#importer';
import { rollbackWarning } from '#importer/originals/rolled-back.ts';
import { loadEngine } from '#runtime/admission';
import { testIo } from '../../support/fake-io.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const MAPS = { any: [{ resources: { kinds: ['ConfigMap'], operations: ['CREATE'] } }] };
export const GENERATES = { name: 'quota', match: MAPS, generate: { kind: 'Secret', name: 'a', data: {} } };

/** A rule that denies a ConfigMap whose label `<name>` has one of these values. */
export const forbidding = (name, values = ['bad']) => ({
  name,
  match: MAPS,
  validate: {
    message: name,
    pattern: { metadata: { labels: { [`=(${name})`]: values.map((value) => `!${value}`).join(' & ') } } },
  },
});

export const policyOf = (name, ...rules) => ({
  apiVersion: 'kyverno.io/v1',
  kind: 'ClusterPolicy',
  metadata: { name },
  spec: { validationFailureAction: 'Enforce', rules: rules.length > 0 ? rules : [forbidding(name)] },
});

/** Exempts the ConfigMap `agent`. */
export const exceptionFrom = (policyName, labels) => ({
  apiVersion: 'kyverno.io/v2',
  kind: 'PolicyException',
  metadata: { name: `from-${policyName}`, namespace: 'shop', ...(labels && { labels }) },
  spec: { exceptions: [{ policyName, ruleNames: ['*'] }], match: { any: [{ resources: { names: ['agent'] } }] } },
});

/** A rule that denies a ConfigMap whose label `stage` has the value that `stages` forbids. */
export const READS_STAGES = {
  name: 'stage',
  match: { any: [{ resources: { kinds: ['ConfigMap'], operations: ['CREATE'], names: ['web', 'agent'] } }] },
  context: [{ name: 'stages', configMap: { name: 'stages', namespace: 'ops' } }],
  validate: {
    deny: {
      conditions: [
        { key: "{{request.object.metadata.labels.stage || ''}}", operator: 'Equals', value: '{{stages.data.not}}' },
      ],
    },
  },
};

export const stages = (not = 'bad') => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'stages', namespace: 'ops' },
  data: { not },
});

export const withSpec = (object, fields) => ({ ...object, spec: { ...object.spec, ...fields } });

/** Returns each `{policy, rule, value, name}` that a Kyverno with these objects denies. `rule` is the label. */
export function deniedByKyverno(objects) {
  const find = (name) => objects.find(({ metadata }) => metadata.name === name);

  return objects.flatMap(({ metadata: { name: policy }, spec = {} }) => {
    const names = find(`from-${policy}`) ? ['web'] : ['web', 'agent'];
    return (spec.rules ?? []).flatMap(({ validate }) => {
      const action = validate?.failureAction ?? spec.validationFailureAction;
      if (!validate || action !== 'Enforce' || spec.admission === false) return [];

      const forbidden = validate.pattern?.metadata.labels ?? { stage: find('stages').data.not };
      const [rule, ...values] = JSON.stringify(forbidden).match(/\w+/g);
      return values.flatMap((value) => names.map((name) => ({ policy, rule, value, name })));
    });
  });
}

/** Gives each YAML file below a folder other indentation, quotes, line breaks and order of keys. */
export function reformat(folder) {
  for (const name of readdirSync(folder, { recursive: true }).filter((file) => file.endsWith('.yaml'))) {
    const documents = parseAllDocuments(readFileSync(join(folder, name), 'utf8'));
    for (const document of documents) document.get('spec')?.items.reverse();

    const texts = documents.map((document) => document.toString({ indent: 4, singleQuote: true, lineWidth: 60 }));
    writeFileSync(join(folder, name), texts.join(''));
  }
}

/** Each cluster's Kyverno honours all exceptions. */
const CONTROLLER = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'kyverno-admission-controller', namespace: 'kyverno' },
  spec: { template: { spec: { containers: [{ name: 'kyverno', image: 'ghcr.io/kyverno/kyverno:v1.12.0' }] } } },
};

const manifestsOf = (objects) => structuredClone(objects).flatMap((object) => manifestOf(object).documents);

/** `clusters` has each cluster's objects, `labels` its labels, and `params` the project's. Tests change all in place. */
export function createMove(clusters, labels = {}, params = []) {
  const out = join(temporaryFolder('move'), 'imported');
  const revisions = [];
  const viewIn = (cluster, revision = revisions.at(-1)) =>
    viewOf(revision.compiled, { cluster, labels: revision.labels[cluster], now: Date.now() });
  const readProject = async () => [
    ...loadManifests(await readManifests([out], testIo())).documents,
    ...manifestsOf(params),
  ];
  const readImported = async () => importedPolicies((await readProject()).map(({ object }) => object));

  /** Resolves to what it prints. */
  async function runImport({ warn = false, isOffline = false, selector = '' } = {}) {
    let printed = '';
    const print = (text) => {
      printed += text;
    };
    const declared = Object.keys(clusters).map((name) => [
      name,
      { context: name, target: { failClosed: true, labels: labels[name] } },
    ]);
    const options = {
      folder: await openFolder(out, true),
      declared: new Map(declared),
      selector: isOffline ? undefined : selector,
      warn,
      params: manifestsOf(params),
      readCluster: async (_, context) => manifestsOf([...clusters[context], CONTROLLER]),
      addLabel: async (cluster, key) => Object.assign(labels, { [cluster]: { ...labels[cluster], [key]: cluster } }),
    };
    await runFleetImport(options, { ...testIo(), now: Date.now, out: print, err: print });
    return printed;
  }

  async function sync() {
    const { compiled, diagnostics } = compilePolicies(await readProject(), { checkTypes: false });
    expect(diagnostics.filter(({ severity }) => severity === 'error')).toEqual([]);
    revisions.push({ compiled, labels: structuredClone(labels) });
  }

  /** Resolves to what `sync` and `doctor` say of a cluster. */
  async function doctor(name) {
    const manifests = manifestsOf([...clusters[name], CONTROLLER]);
    return leftToDo({
      context: name,
      engines: ['Kyverno'],
      manifests,
      imported: await readImported(),
      saved: await readSavedOriginals(await openFolder(out, false), { name, context: name }, manifests),
      enforcement: { view: viewIn(name), excluded: [], obstacleTo: () => undefined, failsOpen: () => false },
      isProved: true,
      now: Date.now(),
    });
  }

  /** Resolves to its warning, if it has one. */
  async function rollBack() {
    const undone = revisions.length > 1 ? revisions.pop() : revisions[0];
    const changes = Object.keys(clusters).map((cluster) => ({
      cluster,
      before: viewIn(cluster, undone),
      after: viewIn(cluster),
    }));
    return rollbackWarning(changes, await readImported());
  }

  /** Runs the commands of kubectl in a text. */
  function kubectl(text) {
    for (const [, cluster, verb, rest] of text.matchAll(/kubectl --context (\w+) (delete|patch|apply) ([^`\n]*)/g)) {
      const names = Array.from(rest.matchAll(/kyverno\.io\/(\S+)/g), ([, name]) => name);
      const without = (gone) => clusters[cluster].filter(({ metadata }) => !gone.includes(metadata.name));
      if (verb === 'delete') clusters[cluster] = without(names);
      if (verb === 'patch') {
        const { rules } = clusters[cluster].find(({ metadata }) => metadata.name === names[0]).spec;
        for (const [, index] of rest.matchAll(/"remove","path":"\/spec\/rules\/(\d+)"/g))
          rules.splice(Number(index), 1);
      }
      if (verb === 'apply') {
        const folder = rest.replace('-f ', '');
        const files = readdirSync(folder).map((name) => ({ name, text: readFileSync(join(folder, name), 'utf8') }));
        const { documents } = loadManifests(files);
        clusters[cluster] = [
          ...without(documents.map(({ name }) => name)),
          ...documents.map(({ object }) => structuredClone(object)),
        ];
      }
    }
  }

  async function cutOver(cluster) {
    kubectl((await doctor(cluster)).cutOver.split('To go back')[0]);
  }

  const engines = new WeakMap();
  async function denies(cluster, { rule, value = 'bad', name = 'web' }) {
    const view = viewIn(cluster);
    if (!engines.has(view)) engines.set(view, { engine: loadEngine(view), ...simulate(view, []) });
    const { engine, kinds, snapshot } = engines.get(view);

    const object = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace: 'shop', labels: { [rule]: value } },
    };
    return !(await decideThroughPhases(engine, submit({ object }, kinds).request, assumedCluster(snapshot))).allowed;
  }

  return { out, runImport, sync, doctor, rollBack, kubectl, cutOver, denies, readProject, viewIn };
}
