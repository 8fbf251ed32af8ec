/** The command `postern`. `entry.ts` calls `main`, also in each thread that the command starts. */
import { isMainThread } from 'node:worker_threads';
import { postern } from './postern.ts';
import { terminal } from './terminal.ts';
import { setV8Options } from './v8-options.ts';

/** `built` is the folder of `postern.mjs`. */
export async function main(built: URL): Promise<void> {
  setV8Options(process.argv[2] ?? '');
  if (isMainThread) process.exitCode = await postern(process.argv.slice(2), { ...terminal(), built });
  else await (await import('#authoring/check/judge/threads.ts')).runJudgeThread();
}
