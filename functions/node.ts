/** A Node server: bundles from the folder `POSTERN_STORE`, from a bucket (`s3://…`), or through a function (`https://…`). */
import { createApp, NODE_SERVER } from '#runtime/serve';
import { createLog, createPool, listen, renewTls } from '#runtime/serve/node';
import { readRegistryAuth, readSettings } from '#runtime/settings';
import { openTrustedStore } from '#runtime/settings/open-store.ts';
import { readReserveFile } from '#runtime/settings/reserve-file.ts';
import { readSecretFiles } from '#runtime/settings/secret-files.ts';
import { readServerSettings, readThreads } from '#runtime/settings/server.ts';
import reserve from './reserve.mjs';

/** Rejects when a setting cannot be used, or the port is taken. */
async function start(): Promise<void> {
  // The AWS SDK reads its credentials only from there.
  Object.assign(process.env, readSecretFiles(process.env));
  const settings = readSettings(process.env, createLog());
  const { store, host, port, readTls, unsealingKey } = readServerSettings(process.env);
  const tls = readTls();
  const mounted = await readReserveFile(process.env, console.error);
  const trustedStore = await openTrustedStore(store, process.env, mounted ?? reserve);
  const thread = new URL('./thread.mjs', import.meta.url);
  const pool = createPool({
    thread,
    threads: readThreads(process.env),
    unsealingKey,
    credentials: readRegistryAuth(process.env),
  });
  const app = createApp({
    store: trustedStore,
    decider: pool,
    platform: NODE_SERVER,
    ...settings,
  });
  await app.warm();
  const server = await listen(app, { host, port, ...(tls ? { tls } : {}) });
  console.log(JSON.stringify({ event: 'listening', url: server.url }));

  process.on('SIGHUP', renewTls(server, tls, readTls, settings.log).check);
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => void server.stop().then(app.flush).then(pool.close));
  }
}

start().catch((error: Error) => {
  console.error(`postern cannot start: ${error.message}`);
  process.exit(2);
});
