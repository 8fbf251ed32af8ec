/** Compares the two results of a request. A difference must be a row of the manual's table. */
import { readFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';

const PAGE = 'docs/reference/differences.md';
/** The column "bound" by the name of the row. */
const BOUNDS = new Map(
  [...readFileSync(PAGE, 'utf8').matchAll(/^\| \*\*(.+?)\*\* \|.+?\| (.+?) \|/gm)].map(([, name, bound]) => [
    name,
    bound,
  ]),
);

const boundMs = (row) => 1000 * Number(/([\d.]+) seconds/.exec(BOUNDS.get(row))[1]);
/** The function gives up so long before the API server does. */
const MARGIN_MS = 500;
export const WINDOW_MS = boundMs('old fact');

/**
 * The rows that a story can meet. `isLoad` marks what only a busy machine causes: it must not happen again and again
 * when the story is replayed with less beside it.
 */
const EXPLANATIONS = [
  { row: 'throttled call', applies: ({ joined }, cluster) => cluster.wasThrottled(joined) },
  { row: 'late answer', isLoad: true, applies: ({ joined }) => joined.tookMs >= boundMs('late answer') - MARGIN_MS },
  {
    row: 'old fact',
    applies: ({ joined, facts }, { isManaged }) =>
      joined.stored &&
      joined.warnings.length === 0 &&
      facts.length > 0 &&
      // The API server itself evaluates selectors, and on a managed cluster rights.
      facts.every((fact) => fact !== 'selector' && !(isManaged && fact === 'right') && isRecent(joined, fact)),
  },
  {
    row: 'slow sender',
    isLoad: true,
    applies: ({ joined, facts }, { failurePolicyOf }) => {
      const isSkipped = (warning) => failurePolicyOf(/policy '(.+?)'/.exec(warning)?.[1]) === 'Ignore';
      const changes = ['namespace', ...facts.map((fact) => (fact === 'selector' ? 'label' : fact))];
      // It takes a busy machine for a sender or an informer to need this long.
      const followsChange = changes.some((fact) => isRecent(joined, fact, 3 * WINDOW_MS));
      return followsChange && (joined.denial || joined.warnings.every(isSkipped));
    },
  },
];

function isRecent({ sentAt, changedAt }, fact, windowMs = WINDOW_MS) {
  return sentAt - changedAt[fact] < windowMs;
}

/** `undefined` for equal results. Otherwise the difference, with the `row` that explains it, if there is one. */
export function differenceOf(native, joined, cluster) {
  if (native.denial && !/AdmissionPolicy|policy ['"]/.test(native.denial))
    throw new Error(`no policy has refused this request: ${native.denial}`);
  if (isDeepStrictEqual(native.stored, joined.stored)) return undefined;

  const difference = { native, joined, facts: differingFacts(native, joined) };
  const { row, isLoad } =
    EXPLANATIONS.find(({ row, applies }) => BOUNDS.has(row) && applies(difference, cluster)) ?? {};
  return { ...difference, row, isLoad };
}

/** The facts of the policies that denied on one side only, or that wrote different annotations. */
function differingFacts(native, joined) {
  const denial = native.denial ?? joined.denial;
  if (denial) return /(?:validate|mutate)-(\w+)/.exec(denial)?.slice(1) ?? [];

  const { annotations: expected = {}, ...nativeRest } = native.stored;
  const { annotations: actual = {}, ...joinedRest } = joined.stored;
  if (!isDeepStrictEqual(nativeRest, joinedRest)) return [];

  const keys = Object.keys({ ...expected, ...actual }).filter((key) => expected[key] !== actual[key]);
  return keys.map((key) => key.replace('mutate-', ''));
}
