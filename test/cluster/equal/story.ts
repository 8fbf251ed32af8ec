/**
 * A story: what happens in one new namespace. It begins with `facts`, which come with the namespace as in one apply.
 * Each of its `steps` is a `change` of a fact, some simultaneous `requests`, a `pause`, or a `fault`
 * of the joined cluster, which lasts until the story ends.
 */
import { random } from '../../support/random.ts';

/** RBAC can grant the right to the first two. The provider's authorizer, where there is one, grants it to the last. */
export const USERS = ['developer', 'operator', 'cloud-admin'];
const ACTIONS = ['create', 'update', 'scale', 'set image', 'debug', 'delete'];
/** The first two are labels of the namespace. */
export const FACTS = ['label', 'selector', 'named', 'selected', 'custom', 'late', 'right', 'lookup'];
/** How the name of each fact's source begins. */
export const SOURCES = {
  label: 'namespaces',
  selector: 'namespaces',
  named: 'ConfigMap params',
  selected: 'ConfigMap params',
  custom: 'Limit params',
  late: 'Late params',
  right: 'RBAC',
  lookup: 'look-up of',
};
/** As many as a new AWS account has instances. */
const BURST = 10;

export function storyOf(seed, length) {
  const { pick, chance, int } = random(seed);

  // Mostly generous limits and low levels, so that a denial has one cause, and many objects are stored.
  const limit = () => pick(['3', '3', '3', '3', '2', '2', '1', undefined]);
  const request = () => ({
    action: pick(ACTIONS),
    user: pick(USERS),
    level: pick([1, 1, 1, 2, 3, 3]),
    image: chance(0.1) ? 'web:latest' : 'web:2',
  });
  const requests = () => ({ requests: Array.from({ length: pick([1, 2 + int(4), BURST]) }, request) });

  const valueFor = (fact) => (fact === 'right' ? pick([USERS[0], USERS[1], undefined]) : limit());
  const change = (fact) => ({ change: fact, value: valueFor(fact) });

  const steps = [requests()];
  while (steps.length < length) {
    if (chance(0.6)) steps.push(change(pick(FACTS)), ...(chance(0.3) ? [{ pause: true }] : []));
    steps.push(requests());
  }
  return { seed, facts: FACTS.map(change), steps };
}

/** The story with a fault after its first requests. No object of a kind can be written while its conversion fails. */
export function withFault(story, fault) {
  const [first, ...rest] = story.steps;
  const possible = rest.filter(({ change }) => !(fault === 'a conversion fails' && change === 'custom'));
  return { ...story, fault, steps: [first, { pause: true }, { fault }, ...possible] };
}

/** The stories with one step less, or with half of the requests of one step. */
export function shorterStories(story) {
  return story.steps.flatMap(({ requests = [], fault }, index) => {
    if (fault) return [];

    const half = Math.floor(requests.length / 2);
    const halves = half === 0 ? [] : [[{ requests: requests.slice(0, half) }], [{ requests: requests.slice(half) }]];
    return [[], ...halves].map((instead) => ({ ...story, steps: story.steps.toSpliced(index, 1, ...instead) }));
  });
}
