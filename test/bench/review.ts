/**
 * `npm run bench -- review [<other dist>...]`: the CPU time of one review in the built Node server, with one small
 * policy, beside a webhook that does nothing. Candidates take turns; figures are medians.
 */
import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { loadavg } from 'node:os';
import { json } from 'node:stream/consumers';
import { compiledOf } from '../support/images/documents.ts';
import { median, totalCpuTime } from './measuring.ts';
import { sized } from './size.ts';
import { startEmpty, startPostern, type Webhook } from './webhooks.ts';

const AT_A_TIME = 8;
const ROUNDS = sized(9, 1);
const REVIEWS_PER_ROUND = sized(2_000, AT_A_TIME);
/** V8 optimizes on other threads during the first ten thousand or so. */
const WARM_UP_ROUNDS = sized(5, 0);

const REVIEW = JSON.stringify(JSON.parse(readFileSync('examples/reviews/pod.json', 'utf8')));
const POLICY = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: no-latest}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations:
  - expression: object.spec.containers.all(c, !c.image.endsWith(':latest'))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: no-latest}
spec: {policyName: no-latest, validationActions: [Deny]}`;

interface Candidate {
  readonly name: string;
  readonly webhook: Webhook;
  readonly agent: Agent;
  /** Microseconds of CPU time for a review, by round. */
  readonly times: number[];
}

function candidateOf(name: string, webhook: Webhook): Candidate {
  return { name, webhook, agent: new Agent({ keepAlive: true, ca: webhook.certificate }), times: [] };
}

async function isAllowed({ webhook, agent }: Candidate, body: string): Promise<boolean> {
  const url = `${webhook.url}/validate?timeout=5s`;
  const options = { agent, method: 'POST', headers: { 'content-type': 'application/json' } };
  const answer = await json(await new Promise((done, fail) => request(url, options, done).on('error', fail).end(body)));
  return (answer as { response: { allowed: boolean } }).response.allowed;
}

async function microsecondsPerReview(candidate: Candidate): Promise<number> {
  const sendShare = async (): Promise<void> => {
    for (let sent = 0; sent < REVIEWS_PER_ROUND / AT_A_TIME; sent++)
      if (!(await isAllowed(candidate, REVIEW))) throw new Error(`${candidate.name} denies a compliant Pod`);
  };

  const before = totalCpuTime(candidate.webhook.pids());
  await Promise.all(Array.from({ length: AT_A_TIME }, sendShare));
  return (1000 * (totalCpuTime(candidate.webhook.pids()) - before)) / REVIEWS_PER_ROUND;
}

const empty = candidateOf('a webhook that does nothing', await startEmpty('node'));
const candidates = [empty];

try {
  for (const dist of ['dist', ...process.argv.slice(2)]) {
    const candidate = candidateOf(dist, await startPostern('node', compiledOf([POLICY]), dist));
    candidates.push(candidate);
    if (await isAllowed(candidate, REVIEW.replace(':1.29', ':latest'))) throw new Error(`${dist} admits a violator`);
  }

  for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round++)
    for (const candidate of candidates) {
      const time = await microsecondsPerReview(candidate);
      if (round >= 0) candidate.times.push(time);
    }

  for (const { name, times } of candidates) {
    const ratio = median(times.map((time, round) => time / (empty.times[round] ?? 0)));
    console.log(`${name.padEnd(40)}${median(times).toFixed(0).padStart(6)} µs  ${ratio.toFixed(2)} times`);
  }
  console.log(`load average ${loadavg()[0]}`);
} finally {
  for (const { agent, webhook } of candidates) {
    agent.destroy();
    await webhook.stop();
  }
}
