/** `postern check --decision`, for lines that the real function has logged. */
import { expect, it } from 'vitest';
import { exception, mutation, object, policy } from '../../../support/fixtures/manifests.ts';
import { fakeKubectl } from '../fake-kubectl.ts';
import { podOf, recordingProject } from '../recording-project.ts';

const settings = (mode) => object('ConfigMap', 'settings', 'shop', { data: { mode } });
const onUpdate = (expression, message) => {
  const resourceRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['UPDATE'], resources: ['configmaps'] }];
  return policy('frozen', '', {
    spec: { matchConstraints: { resourceRules }, validations: [{ expression, message }] },
  });
};

async function withCluster(manifests, objects) {
  const project = await recordingProject(manifests);
  project.env = {
    PATH: await fakeKubectl(project.folder, { prod: { objects: [object('Namespace', 'shop'), ...objects] } }),
  };
  return project;
}

/** An update to `debug` was denied, so the cluster still has `safe`. */
async function deniedUpdate() {
  const frozen = onUpdate('object.data.mode == oldObject.data.mode', 'the mode is frozen');
  const project = await withCluster([frozen], [settings('safe')]);
  const { line } = await project.send(settings('debug'), { operation: 'UPDATE', oldObject: settings('safe') });
  return { ...project, line };
}

const LOGGED = `Logged: denied at 2027-01-08T09:01:00.000Z in prod by revision 1
  UPDATE of \`configmaps\` \`shop/settings\`
  frozen: Deny: the mode is frozen

`;

it("prints the line's verdict first, and says that the cluster's object gives another", async () => {
  const { run, line } = await deniedUpdate();
  const { out } = await run('check', '--decision', line, '--context', 'prod');

  expect(out).toContain(`${LOGGED}The replay differs from the log:
  it was denied, and is allowed now
  frozen had the action Deny, and does not now
It lacked:
  the object that was sent: this is the cluster's object as it is now, which a denied change never reached`);
  expect(out).toMatch(/^Logged: .*\nJudged now:\nallowed /s);

  const [row] = JSON.parse((await run('check', '--decision', line, '--context', 'prod', '-o', 'json')).out);
  expect(row).toMatchObject({ result: 'allowed', logged: { result: 'denied' }, differences: { length: 2 } });
});

it("with a manifest and --context, the cluster's object is the old one", async () => {
  const { run, write, line } = await deniedUpdate();
  const file = await write('new.json', settings('debug'));

  const { code, out } = await run('check', '--decision', line, file, '--context', 'prod');
  expect([code, out]).toEqual([1, expect.stringContaining(`${LOGGED}Judged now, with the same result:\ndenied `)]);
  expect((await run('check', '--decision', line, file)).out).toContain('the object before the update: give');
  expect(await run('check', file, '--context', 'prod', '-f', file)).toMatchObject({ code: 2 });
});

it('prints the line also when the object is gone', async () => {
  const { run, send } = await withCluster([policy('never', 'false')], []);
  const { line } = await send(settings('safe'));
  expect(await run('check', '--decision', line, '--context', 'prod')).toMatchObject({
    code: 2,
    out: expect.stringContaining('never: Deny'),
  });
});

it('a denial by another policy is a difference', async () => {
  const byMode = (mode) => policy(mode, `object.data.mode != '${mode}'`);
  const { run, send, write } = await recordingProject([byMode('debug'), byMode('trace')]);
  const { line } = await send(settings('debug'));
  const { out } = await run('check', '--decision', line, await write('new.json', settings('trace')));
  expect(out).toContain('differs from the log:\n  debug had the action Deny, and does not now\nIt lacked:');
});

it("the exceptions of the line's cluster and time hold", async () => {
  const spared = exception('e', { policies: ['never'], clusters: ['prod'], expires: '2027-01-08' });
  const { run, send, write, tick } = await recordingProject([policy('never', 'false'), spared]);
  const { line } = await send(settings('safe'));
  tick(86_400);
  expect((await run('check', '--decision', line, await write('new.json', settings('safe')))).out).toMatch(
    /with the same result:\nallowed .*allowed by exception/s,
  );
});

it('a patched Pod without a name is replayed by its own workload, from the files or the cluster', async () => {
  const deployment = (name, labels) => ({
    ...object('Deployment', name, 'shop'),
    apiVersion: 'apps/v1',
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'a', image: 'a' }] } },
    },
  });
  const [other, web] = [deployment('other', { done: 'yes' }), deployment('web', { app: 'web' })];
  const matchConditions = [{ name: 'c', expression: "!('done' in object.metadata.labels)" }];
  const { run, send, write } = await withCluster(
    [mutation('mark', "'x'", { resources: ['pods'], spec: { matchConditions } })],
    [web],
  );
  const { line } = await send(podOf('ReplicaSet', 'web-5d8f7c9b6d'), { phase: 'mutate' });
  const replay = async (...args) => (await run('check', '--decision', line, ...args)).out;

  const files = [await write('other.json', other), await write('web.json', web)];
  for (const args of [files, ['--context', 'prod']])
    expect(await replay(...args)).toMatch(
      /mark: changed \/metadata\/annotations\n\n.*same result of the mutations:\nallowed +Deployment shop\/web/,
    );
  expect(await replay(files[0])).toContain('mark changed it, and does not now');
});
