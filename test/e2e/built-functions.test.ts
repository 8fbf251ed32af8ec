/** The built functions for Lambda and Node deny and patch. Unlike the long tests of this folder, this needs only Node. */
import { execFile } from 'node:child_process';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { it } from 'vitest';
import { startBucket } from '../hosts/common.ts';
import { functionUrlEvent } from '../hosts/lambda-events.ts';
import { expectDenialAndPatch } from './deny-and-patch.ts';
import { signed, startNode, TRUST } from './platforms.ts';

/** Prints the result of one event, after the function's log. */
const INVOKE = `
  const { handler } = await import(process.argv[1]);
  console.log(JSON.stringify(await handler(JSON.parse(process.argv[2]))));`;

/** Lambda's own runtime client needs a compiler, so a plain process calls the handler here. */
async function startHandler() {
  const { bucket, store, storeVariables } = await startBucket();
  const env = { ...storeVariables, ...TRUST, POSTERN_BUCKET: bucket.bucket };
  const handler = pathToFileURL(resolve('dist/lambda/index.mjs')).href;

  async function send(request) {
    const args = ['--input-type=module', '--eval', INVOKE, handler, JSON.stringify(functionUrlEvent(request))];
    const { stdout } = await promisify(execFile)(process.execPath, args, { env });
    return JSON.parse(stdout.trim().split('\n').at(-1));
  }
  return { store: signed(store), send, stop: bucket.close };
}

it.each([
  ['the Lambda handler', startHandler],
  ['the Node server', startNode],
])('%s denies and patches', (_, start) => expectDenialAndPatch(start));
