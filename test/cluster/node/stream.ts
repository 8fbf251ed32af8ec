/** A stream of good and bad Pods, as dry runs. The webhook of the namespace `open` fails open, and that of `closed` fails closed. */
import { PAUSE_IMAGE } from './images.ts';

export const NAMESPACES = ['open', 'closed'];
const EVERY_MS = 500;
/** The stream ends by itself, also if the test hangs. */
const MOST_ROUNDS = 2_000;

/** The policies deny the label `app: bad`. */
export const podOf = (app, spec = {}) => ({
  metadata: { labels: { app } },
  spec: { terminationGracePeriodSeconds: 0, containers: [{ name: 'app', image: PAUSE_IMAGE }], ...spec },
});

/** Sends both Pods to both namespaces, and names the wrong verdicts, like `open: bad admitted`. */
export async function wrongVerdicts(node) {
  const ask = async (namespace, app) => {
    const pod = { ...podOf(app), metadata: { name: app, labels: { app } } };
    const isAdmitted = (await node.api('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, pod)).status === 201;
    return isAdmitted === (app === 'good') ? [] : [`${namespace}: ${app} ${isAdmitted ? 'admitted' : 'refused'}`];
  };
  return (await Promise.all(NAMESPACES.flatMap((one) => [ask(one, 'good'), ask(one, 'bad')]))).flat();
}

/** Resolves to the number of rounds during `mishap`, and to how often each wrong verdict occurred. */
export async function underStream(node, mishap) {
  const rounds = [wrongVerdicts(node)];
  const timer = setInterval(() => rounds.push(wrongVerdicts(node)) >= MOST_ROUNDS && clearInterval(timer), EVERY_MS);
  await mishap().finally(() => clearInterval(timer));
  rounds.push(wrongVerdicts(node));
  const wrong = {};
  for (const verdict of (await Promise.all(rounds)).flat()) wrong[verdict] = (wrong[verdict] ?? 0) + 1;
  return { rounds: rounds.length, wrong };
}
