/** Scenes of mutations that label Namespaces, and select them by the labels that others write. */
import { add, patching } from '../../support/fixtures/manifests.ts';
import { random } from '../../support/random.ts';

const LABELS = ['team', 'level', 'mesh', 'tier'];

/** Each sets its own label to a constant, so the mutations commute. Only their selectors read labels. */
export function namespaceScenes(seed, count) {
  const { chance, pick } = random(seed);
  const mutationOf = (label) => {
    const key = pick(LABELS.filter((other) => other !== label));
    const requirement = pick([
      { operator: 'DoesNotExist' },
      { operator: 'Exists' },
      { operator: 'In', values: ['set'] },
    ]);
    const selector = pick(['namespaceSelector', 'namespaceSelector', 'objectSelector']);
    const binding = chance(0.7) && { matchResources: { [selector]: { matchExpressions: [{ key, ...requirement }] } } };
    return patching(label, add(`/metadata/labels/${label}`, "'set'"), { resources: ['namespaces'], binding });
  };

  return Array.from({ length: count }, () => ({
    isOfNamespaces: true,
    manifests: LABELS.filter(() => chance(0.8)).flatMap(mutationOf),
  }));
}

export const NAMESPACES = [{}, { team: 'shop' }, { level: 'set', mesh: 'own' }].map((labels) => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { labels },
}));
