/** A Node server. `POSTERN_STORE` says where its bundles are: in a folder, in a bucket, or behind another function. */
import { CLOUD_RUN, createApp } from '#runtime/serve';
import { createLog, createPool, listen, renewTls } from '#runtime/serve/node';
import { writeToConsole } from '#runtime/settings';
import { readListenerSettings, readThreads } from '#runtime/settings/listener.ts';
import { choosePlatform } from '#runtime/settings/node-platform.ts';
import { readNodeSettings } from '#runtime/settings/node-settings.ts';
import { startSpanExport } from '#runtime/settings/span-export.ts';
import { reserve } from './reserve.ts';

const PLATFORM = choosePlatform(process.env);

/** Cloud Run kills an instance ten seconds after SIGTERM, and the last violations must be written by then. */
const GRACE_MS = PLATFORM === CLOUD_RUN ? 7_000 : undefined;

/** Rejects when a setting cannot be used, or the port is taken. */
async function start(): Promise<void> {
  // `createLog` writes after the response, when some platforms have taken the CPU away.
  const write = PLATFORM.waitUntil ? createLog() : writeToConsole;
  // The clouds' libraries read their settings only from `process.env`.
  const settings = readNodeSettings(process.env, { write, warn: console.error, exportTo: process.env });

  const { host, port, readTls } = readListenerSettings(process.env);
  const tls = readTls();
  const store = await settings.openStore(reserve);
  const spans = await startSpanExport(process.env, console.error);

  const pool = createPool({
    thread: new URL('./thread.mjs', import.meta.url),
    threads: readThreads(process.env),
    unsealingKey: settings.unsealingKey,
    credentials: settings.credentials,
  });
  const app = createApp({ ...settings.app, store, decider: pool });

  await app.warm();
  const server = await listen(app, { host, port, ...(tls ? { tls } : {}) });
  console.log(JSON.stringify({ event: 'listening', url: server.url }));

  process.on('SIGHUP', renewTls(server, tls, readTls, settings.app.log).check);

  const stop = async (): Promise<void> => {
    await server.stop(GRACE_MS);
    // Violations first: a collector that hangs must not use up their time.
    await app.flush();
    await pool.close();
    await spans?.stop();
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => void stop());
}

start().catch((error: Error) => {
  console.error(`postern cannot start: ${error.message}`);
  process.exit(2);
});
