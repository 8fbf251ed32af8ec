/**
 * The code blocks of docs/deploy/step-by-step.md and docs/guides/hand-written-webhooks.md, each as its `script` and a
 * pattern for the output that it `shows`.
 */
import { patternOf, readPage } from '../../support/documentation.ts';

const BLOCKS = /^```sh(?: cloud)?\n(.*?)^```\n(?:\n```text\n(.*?)\n```)?/gms;
const NAMES = ['init', 'publish', 'deployWorker', 'deployLambda', 'connect', 'see', 'urls', 'withoutCluster'];
const HAND_WRITTEN = readPage('docs/guides/hand-written-webhooks.md');
/** docs.cluster.ts runs the blocks of the second page that need no deployed function. */
const PAGES = readPage('docs/deploy/step-by-step.md') + HAND_WRITTEN.replace(/^```sh\n.*?^```\n/gms, '');

export const STEPS = Object.fromEntries(
  [...PAGES.matchAll(BLOCKS)].map(([, script, shown], index) => [
    NAMES[index],
    { script, shows: shown && patternOf(shown) },
  ]),
);

/** The command that applies the page's hand-written configuration for both phases, with the JSON of `connect`. */
export function applyHandWritten({ mutateUrl, validateUrl, caBundle }) {
  const [, yaml] = /^```yaml\n(.*?)^```/ms.exec(HAND_WRITTEN);
  const calling = (url) => yaml.replace('<validateUrl>', `${url}\n    caBundle: ${caBundle}`);
  const mutating = calling(mutateUrl).replace('Validating', 'Mutating');
  return `kubectl --context prod apply -f - <<EOF\n${mutating}---\n${calling(validateUrl)}EOF`;
}
