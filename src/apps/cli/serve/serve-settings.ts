/** The function's settings, as `postern serve` reads them. */
import type { Io } from '#authoring/output';
import { logLine } from '#runtime/serve';
import { type NodeSettings, readNodeSettings } from '#runtime/settings/node-settings.ts';
import type { ServedProject } from './served.ts';

const USE_THE_SERVER = 'run the Node server, dist/node/index.mjs, in place of `postern serve`';

/** The Node server's variables that the command does not read, with what to do. */
const IGNORED = {
  POSTERN_STORE: 'use --store',
  POSTERN_HOST: 'use --host',
  POSTERN_PORT: 'use --port',
  POSTERN_TLS_CERT: 'use --tls-cert',
  POSTERN_TLS_KEY: 'use --tls-key',
  POSTERN_SECRETS_DIR: USE_THE_SERVER,
  POSTERN_RESERVE: USE_THE_SERVER,
  POSTERN_UNSEALING_KEY: `serve a project, or ${USE_THE_SERVER}`,
};

/** Reads the environment, and warns of each variable that has no effect. Throws for a wrong value. */
export function readServeSettings({ unsealingKey }: ServedProject, io: Io): Pick<NodeSettings, 'app' | 'credentials'> {
  // A project has read its unsealing key already.
  const variables = unsealingKey === undefined ? io.env : { ...io.env, POSTERN_UNSEALING_KEY: '' };

  return readNodeSettings(variables, {
    write: (record) => io.out(`${logLine(record, io.now())}\n`),
    warn: (message) => io.err(`warning: ${message}\n`),
    ignored: IGNORED,
  });
}
