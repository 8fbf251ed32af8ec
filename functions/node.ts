/** A Node server. `POSTERN_STORE` says where its bundles are: in a folder, in a bucket, or behind another function. */
import { CLOUD_RUN, createApp, NODE_SERVER } from '#runtime/serve';
import { createLog, createPool, listen, renewTls } from '#runtime/serve/node';
import { readSettings, writeToConsole } from '#runtime/settings';
import { watchRegistryAuth } from '#runtime/settings/mounted-logins.ts';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { withRegistryIdentity } from '#runtime/settings/registry-identity.ts';
import { readReserveFile } from '#runtime/settings/reserve-file.ts';
import { readSecretFiles } from '#runtime/settings/secret-files.ts';
import { readServerSettings, readThreads } from '#runtime/settings/server.ts';
import reserve from './reserve.mjs';

/** Cloud Run sets this variable in each container of a service. */
const IS_CLOUD_RUN = Boolean(process.env['K_SERVICE']);

/** Cloud Run kills an instance ten seconds after SIGTERM, and the last violations must be written by then. */
const GRACE_MS = IS_CLOUD_RUN ? 7_000 : undefined;

/** Rejects when a setting cannot be used, or the port is taken. */
async function start(): Promise<void> {
  const ownVariables = { ...process.env };
  // The AWS SDK reads its credentials only from there.
  Object.assign(process.env, readSecretFiles(process.env));

  // `createLog` writes after the response, when Cloud Run may have taken the CPU away.
  const settings = readSettings(process.env, IS_CLOUD_RUN ? writeToConsole : createLog());
  const { store, host, port, readTls, unsealingKey } = readServerSettings(process.env);
  const tls = readTls();

  const mounted = await readReserveFile(process.env, console.error);
  const trustedStore = await openTrustedStore(store, process.env, mounted ?? reserve);

  const thread = new URL('./thread.mjs', import.meta.url);
  const pool = createPool({
    thread,
    threads: readThreads(process.env),
    unsealingKey,
    credentials: withRegistryIdentity(watchRegistryAuth(ownVariables, settings.log), process.env),
  });
  const app = createApp({
    store: trustedStore,
    decider: pool,
    platform: IS_CLOUD_RUN ? CLOUD_RUN : NODE_SERVER,
    ...settings,
  });

  await app.warm();
  const server = await listen(app, { host, port, ...(tls ? { tls } : {}) });
  console.log(JSON.stringify({ event: 'listening', url: server.url }));

  process.on('SIGHUP', renewTls(server, tls, readTls, settings.log).check);
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => void server.stop(GRACE_MS).then(app.flush).then(pool.close));
  }
}

start().catch((error: Error) => {
  console.error(`postern cannot start: ${error.message}`);
  process.exit(2);
});
