/** What releases up to 0.9.0 have left in a cluster and in its files. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { listOf } from '../harness/project.ts';
import { installedObjects } from './judge.ts';

const SUSPENDED = {
  rules: [{ apiGroups: ['postern.dev'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['suspended'] }],
  failurePolicy: 'Ignore',
};

/** Their `suspend` applied the whole webhooks, so the field manager `postern` shares each field with Flux. */
export async function suspendAsFieldOwner({ cluster }) {
  const configurations = (await installedObjects(cluster)).filter(({ webhooks }) => webhooks);
  const suspended = configurations.map(({ kind, metadata: { name, labels, annotations }, webhooks }) => ({
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind,
    metadata: { name, labels, annotations },
    webhooks: webhooks.map((webhook) => (webhook.name.startsWith('probe.') ? webhook : { ...webhook, ...SUSPENDED })),
  }));

  const apply = ['apply', '--server-side', '--force-conflicts', '--field-manager=postern', '-f', '-'];
  await cluster.kubectl(apply, listOf(suspended));
}

/** Their webhooks and native copies judged postern's own objects too. This edits the exported files. */
export async function dropOwnObjectConditions({ cwd, write }) {
  for (const path of ['clusters/prod/webhooks.yaml', 'clusters/prod/native.yaml']) {
    const text = await readFile(join(cwd, path), 'utf8');
    const [header] = /^(?:#.*\n)*/.exec(text);
    const objects = parseAllDocuments(text).flatMap((document) => document.toJS() ?? []);

    for (const holder of objects.flatMap(({ webhooks, spec }) => webhooks ?? spec))
      holder.matchConditions &&= holder.matchConditions.filter(({ name }) => name !== 'postern/not-its-own-object');
    await write(path, header + objects.map((object) => stringify(object, { lineWidth: 0 })).join('---\n'));
  }
}
