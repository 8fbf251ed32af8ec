/** One journey through the life of a cluster, and the four set-ups in which a user can make it. */
import { appendFile, copyFile, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { parseAllDocuments } from 'yaml';

const readObjects = async (file) =>
  parseAllDocuments(await readFile(file, 'utf8')).flatMap((document) => document.toJS() ?? []);

/** `begin` leads to a first denial. `rotates` begins a rotation, and `neverReads` is of no concern to such a user. */
export const SET_UPS = {
  'the six commands': {
    rotates: 'postern rotate prod',
    neverReads: /hand-written|facts|sender|postern sync/i,
    async begin(user) {
      await user.run('postern compile --out bundle.json.gz');
      await user.run('postern publish bundle.json.gz');
      await user.follow('postern connect prod');
    },
  },

  'hand-written webhooks': {
    rotates: 'postern rotate prod --without-cluster',
    neverReads: /facts|sender|postern sync|apply -f/i,
    async begin(user) {
      const webhook = {
        name: 'admission.example.com',
        failurePolicy: 'Fail',
        sideEffects: 'None',
        admissionReviewVersions: ['v1'],
      };
      const kind = { apiVersion: 'admissionregistration.k8s.io/v1', kind: 'ValidatingWebhookConfiguration' };
      const apply = () => user.apply(JSON.stringify({ ...kind, metadata: { name: 'admission' }, webhooks: [webhook] }));

      const copyRules = async () => {
        const generated = (await readObjects('prod-webhooks.yaml')).find((found) => found.kind === kind.kind);
        webhook.rules = generated.webhooks
          .filter(({ name }) => !name.startsWith('probe'))
          .flatMap(({ rules }) => rules);
        if (webhook.clientConfig) await apply();
      };
      const copyUrl = async (text) => {
        const { validateUrl: url, caBundle } = JSON.parse(text.slice(text.indexOf('{\n')));
        webhook.clientConfig = { url, caBundle };
        await apply();
      };
      user.chores.push(
        [/need its rules/, copyRules],
        [/"validateUrl"/, copyUrl],
        [/apply its hand-written webhooks again/, apply],
      );

      await user.run('postern publish');
      await user.follow('postern connect prod -o json');
    },
  },

  'a direct sync': {
    rotates: 'postern sync --rotate',
    neverReads: /hand-written|facts|sender|postern connect/i,
    async begin(user) {
      await appendFile('postern.yaml', 'clusters: {prod: {}}\n');
      await user.follow('postern sync');
    },
  },

  'an export for Flux': {
    rotates: 'postern sync --rotate',
    neverReads: /hand-written|postern connect/i,
    async begin(user) {
      const reconcile = async () => {
        const [secret] = await readObjects('.postern/clusters/prod.yaml');
        const webhooks = await readFile('clusters/prod/webhooks.yaml', 'utf8');
        await user.apply(webhooks.replace(/\$\{(POSTERN_TOKEN)\}/g, (_, variable) => secret.stringData[variable]));
      };
      user.chores.push([/\bcommit\b.*(Flux|files)|write clusters\//, reconcile]);

      await appendFile('postern.yaml', 'out: clusters\nclusters: {prod: {}}\n');
      await user.follow('postern sync');
    },
  },
};

/** Begins each step with one command, and then does only what is printed. */
export async function followPrintedSteps(user, { begin, rotates, neverReads }) {
  const verdicts = async () => ({ hostNetwork: await user.verdict('hostNetwork'), token: await user.verdict('token') });
  const expectVerdicts = (hostNetwork, token) =>
    expect.poll(verdicts, { message: user.log, timeout: 30_000, interval: 300 }).toEqual({ hostNetwork, token });

  await rm('policies/latest-tag', { recursive: true });
  await copyFile(join(user.root, 'examples/policies/no-host-network.yaml'), 'policies/no-host-network.yaml');
  await begin(user);
  await expectVerdicts('denied', 'admitted');

  // This policy is for another resource, so the cluster needs new webhooks.
  await user.follow('postern add long-lived-tokens --deny');
  await expectVerdicts('denied', 'denied');

  await user.follow(rotates);
  await expectVerdicts('denied', 'denied');
  expect(await user.run('postern status')).not.toContain('two tokens');

  await user.follow('postern rollback');
  await expectVerdicts('denied', 'admitted');

  const suspension = await user.follow('postern suspend prod --policy no-host-network --for 1h');
  await expectVerdicts('admitted', 'admitted');
  await user.follow(/To end it earlier, run `(.+?)`/.exec(suspension)[1]);
  await expectVerdicts('denied', 'admitted');

  // `suspend` says how to end it, so following it restores the denial.
  await user.follow('postern suspend prod');
  await expectVerdicts('denied', 'admitted');

  await user.follow('postern disconnect prod', 1);
  await expectVerdicts('admitted', 'admitted');
  expect(user.log).toContain('prod is disconnected');

  expect(user.log).not.toMatch(neverReads);
}
