/** The audit log of an API server, which has the failures of bindings with the action `Audit`. */
import { closeSync, openSync, readFileSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { soon } from '../harness/soon.ts';

const POLICY = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  rules: [
    {
      level: 'Metadata',
      verbs: ['create', 'update', 'patch', 'delete'],
      resources: [{ group: 'apps' }, { group: '', resources: ['pods/ephemeralcontainers'] }],
    },
  ],
};

/**
 * `auditOf` resolves to what the log says of the request with an audit id. `audited` has `<policy>: <message>` for each
 * failure, and `failedOpen` has `mutating` or `validating` for each call that the API server has ignored for an error.
 */
export async function createAuditLog(onEnd) {
  const folder = temporaryFolder('audit');
  const [policy, log] = ['policy.json', 'audit.log'].map((name) => join(folder, name));
  await writeFile(policy, JSON.stringify(POLICY));
  const file = openSync(log, 'a+');
  onEnd(() => rm(folder, { recursive: true }).then(() => closeSync(file)));

  const annotationsById = new Map();
  let unfinishedLine = '';

  function entryOf(id) {
    // A read of a descriptor goes on where the last one ended.
    const lines = (unfinishedLine + readFileSync(file, 'utf8')).split('\n');
    unfinishedLine = lines.pop();
    for (const { auditID, annotations } of lines.map((line) => JSON.parse(line)))
      annotationsById.set(auditID, annotations);
    if (!annotationsById.has(id)) throw new Error(`the audit log lacks ${id}`);

    // The API server puts the name of a webhook before its keys.
    const annotations = Object.entries(annotationsById.get(id));
    const failures = annotations.flatMap(([key, value]) =>
      key.endsWith('validation_failure') ? JSON.parse(value) : [],
    );
    return {
      audited: [...new Set(failures.map(({ policy, message }) => `${policy}: ${message}`))],
      failedOpen: annotations.flatMap(
        ([key]) => /^failed-open\.(\w+)\./.exec(key)?.[1].replace('mutation', 'mutating') ?? [],
      ),
    };
  }

  const flags = { 'audit-policy-file': policy, 'audit-log-path': log, 'audit-log-maxsize': '2000' };
  return { flags, auditOf: (id) => soon(async () => entryOf(id)) };
}
