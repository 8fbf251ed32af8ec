/** A simulated cluster with shipped policies, each with the bindings of its `deny.yaml.off`. */
import { existsSync, readFileSync } from 'node:fs';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { assumedCluster, decideThroughPhases, simulate, submit } from '#authoring/simulate';
import { compilePolicies } from '#compiler/compile';
import { loadManifests } from '#compiler/manifest';
import { viewOf } from '#engine/policy';
import { loadEngine } from '#runtime/admission';

export const VALIDATING = SHIPPED_NAMES.filter((name) => existsSync(`policies/${name}/deny.yaml.off`));

/** What a team fills in. Without it, these policies allow everything. */
const SETTINGS = {
  'certificate-issuers': { public: 'site' },
  'external-secret-keys': { vault: 'teams/{namespace}/\nshared/\n' },
  'ingress-classes': { public: 'site' },
  'ingress-hosts': { 'site.example.com': 'site' },
};

export const readmeOf = (name) => readFileSync(`policies/${name}/README.md`, 'utf8');
export const operatorsIn = (name) => readmeOf(name).split('## Operators')[1] ?? '';

export function documentsOf(name) {
  const binding = VALIDATING.includes(name) ? 'deny.yaml.off' : 'binding.yaml';
  const paths = ['policy.yaml', binding, 'params.yaml', 'attestor.yaml'].map((file) => `policies/${name}/${file}`);
  const sources = paths.filter(existsSync).map((path) => ({ name: path, text: readFileSync(path, 'utf8') }));
  return loadManifests(sources).documents;
}

export function withSettings(document) {
  const data = document.kind === 'ConfigMap' && SETTINGS[document.name];
  return data ? { ...document, object: { ...document.object, data } } : document;
}

/** The exceptions to copy in a policy's README. */
export function readyExceptionsOf(name) {
  const texts = [...operatorsIn(name).matchAll(/```yaml\n(.*?)```/gs)].map(([, text]) => text);
  return loadManifests(texts.map((text) => ({ name: 'README.md', text }))).documents;
}

/** Gives a function from a request, as in a `tests.yaml`, and the objects of the cluster to the denials and warnings. */
export function clusterWith(names, exceptions = []) {
  const documents = [...names.flatMap(documentsOf).map(withSettings), ...exceptions];
  const compiled = viewOf(compilePolicies(documents).compiled, { now: 0 });
  const engine = loadEngine(compiled);

  return async (request, objects = []) => {
    const { kinds, snapshot } = simulate(compiled, objects);
    const submission = submit(request, kinds);
    const result = await decideThroughPhases(engine, submission.request, assumedCluster(snapshot), submission);
    if (result.kind === 'undecided') throw new Error(result.message);
    return result.outcome.decisions.filter(({ action }) => action !== 'Audit');
  };
}
