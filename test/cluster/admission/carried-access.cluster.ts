/** A real API server with a provider's authorizer calls exactly the webhook whose URL has its answer. */
import { expect, it, onTestFinished } from 'vitest';
import { webhookConfigurations } from '#compiler/webhook';
import { CARRIED_CHECKS } from '../../compiler/webhook/carried-checks.ts';
import { startFront } from '../../hosts/common.ts';
import { compile, policy } from '../../support/fixtures/manifests.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { startApiServer, startProvider } from '../equal/api-server.ts';
import { GROUP } from '../equal/policies.ts';
import { soon } from '../harness/soon.ts';

const RULE = { apiGroups: [GROUP], apiVersions: ['v1'], operations: ['CREATE'], resources: ['limits'] };

it('each form of check gets one call with the right answer, whatever the object has in place of a field', async () => {
  const onEnd = (stop) => onTestFinished(async () => void (await stop()));
  const folder = temporaryFolder('access');
  const { api, kubectl } = await startApiServer(await startProvider(folder, onEnd), onEnd);

  const called = [];
  const { url, certificate, close } = await startFront(({ path }) => called.push(path) && { status: 500 });
  onEnd(close);

  const spec = { matchConstraints: { resourceRules: [RULE] } };
  const compiled = compile(CARRIED_CHECKS.map((check, index) => policy(`p${index}`, `${check}.allowed()`, { spec })));
  const options = { url, caBundle: certificate, carriesAccess: true, prefilter: true, timeoutSeconds: 30 };
  await kubectl(['create', '-f', '-'], JSON.stringify(webhookConfigurations(compiled, options).documents[0].object));

  async function answersFor(user, data) {
    const limit = { apiVersion: `${GROUP}/v1`, kind: 'Limit', metadata: { name: 'web' }, data };
    await api.send('POST', `apis/${GROUP}/v1/namespaces/default/limits?dryRun=All`, limit, {
      'impersonate-user': user,
    });
    return called
      .splice(0)
      .map((path) => /access-(\d)/.exec(path)[1])
      .sort()
      .join('');
  }

  await soon(async () => expect(await answersFor('developer', { class: 'fast' })).toBe('0000000'));
  // The provider grants nothing to the service account, and no URL path.
  for (const data of [{ class: 'fast' }, undefined, null, 'text', ['list'], { class: 1 }, { class: null }])
    expect(await answersFor('cloud-admin', data), JSON.stringify(data)).toBe('0011111');
});
