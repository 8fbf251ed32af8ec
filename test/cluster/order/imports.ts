/** Seeded rules of Kyverno and mutators of Gatekeeper whose order matters, and which need several webhooks. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { manifestOf } from '#compiler/manifest';
import { policyDocumentsOf } from '#importer/native.ts';
import { translate } from '#importer/translate.ts';
import { namespace, requestOf } from '../../support/fixtures/manifests.ts';
import { clusterPrograms } from '../harness/programs.ts';

/** Each selector matches a namespace with `LABELS`, except the last. */
export const LABELS = { tier: 'gold', zone: 'a' };
const SELECTORS = [undefined, undefined, { tier: 'gold' }, { zone: 'a' }, { tier: 'silver' }];

const selectorBy = (pick) => {
  const matchLabels = pick(SELECTORS);
  return matchLabels && { namespaceSelector: { matchLabels } };
};

/** For the Pod named `app`. Each rule sets a key of the node selector, either always or where it is missing. */
export function kyvernoPolicies(app, { pick }) {
  const ruleOf = (name, value) => ({
    name,
    match: { any: [{ resources: { kinds: ['Pod'], names: [app], operations: ['CREATE'], ...selectorBy(pick) } }] },
    mutate: {
      patchStrategicMerge: { spec: { nodeSelector: { [pick(['pool', '+(pool)', 'disk', '+(disk)'])]: value } } },
    },
  });

  return ['a', 'b'].map((policy) => ({
    apiVersion: 'kyverno.io/v1',
    kind: 'ClusterPolicy',
    metadata: { name: `${app}-${policy}` },
    spec: {
      failurePolicy: pick(['Fail', 'Ignore']),
      rules: ['one', 'two', 'three'].map((rule) => ruleOf(rule, `${policy}-${rule}`)),
    },
  }));
}

export function gatekeeperMutators({ pick, chance }) {
  return ['a', 'b', 'c', 'd', 'e'].map((name) => {
    const location = 'spec.nodeSelector.pool';
    const pathTests = chance(0.85) ? [{ subPath: location, condition: 'MustNotExist' }] : [];
    return {
      apiVersion: 'mutations.gatekeeper.sh/v1',
      kind: 'Assign',
      metadata: { name },
      spec: {
        applyTo: [{ groups: [''], versions: ['v1'], kinds: ['Pod'] }],
        match: { ...selectorBy(pick) },
        location,
        parameters: { assign: { value: name }, pathTests },
      },
    };
  });
}

/** The Pod after Gatekeeper's own packages have mutated it, in a namespace with `LABELS`. */
export async function askGatekeeper(mutators, pod) {
  const program = join(await clusterPrograms(console.log, ['gatekeeper']), 'gatekeeper');
  const request = requestOf({ ...pod, metadata: { ...pod.metadata, namespace: 'bank' } });
  const questions = [{ install: mutators }, { mutate: request, namespace: namespace('bank', LABELS) }];

  const input = questions.map((question) => `${JSON.stringify(question)}\n`).join('');
  return JSON.parse(execFileSync(program, { input, encoding: 'utf8' }).split('\n')[1]).object;
}

/** Throws if anything is left out. */
export function imported(documents) {
  const entries = translate(documents.flatMap((document) => manifestOf(document).documents));
  for (const { refusal } of entries) if (refusal) throw refusal;
  return entries.flatMap(({ policies }) => policies.flatMap(policyDocumentsOf));
}
