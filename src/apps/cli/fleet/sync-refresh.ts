/** `postern sync --refresh`: does what time has made due. */

import { type ExitCode, type Io, oneLine, someOf } from '#authoring/output';
import { type Fleet, refreshRequest, renewUrls, type SyncRequest } from '#fleet/operations';
import type { SyncArguments } from './sync-flags.ts';

/**
 * Gives the clusters that are due to `sync`, and renews the URLs of the others. The standard output stays empty if
 * nothing is due, so a job without the key can tell whether to start one with it. A renewal never changes the exit code.
 */
export async function refresh(
  fleet: Fleet,
  args: SyncArguments,
  io: Io,
  sync: (request: SyncRequest) => Promise<ExitCode>,
): Promise<ExitCode> {
  const out = args.text('out') ?? fleet.project.out;
  const isDryRun = args.given('dry-run');
  const isJson = args.text('output') === 'json';

  const { others, leftOut, ...request } = await refreshRequest(fleet, out);
  const needsSync = Boolean(request.only?.length);
  const code = needsSync || isJson ? await sync(request) : 0;

  const results = await renewUrls(fleet, others, out, isDryRun);
  for (const { name, failure, delivered } of results)
    if (failure !== undefined && !delivered) io.err(`${oneLine(`the URLs of ${name} are not renewed: ${failure}`)}\n`);

  // deploy/ci/on-github.sh recognizes this line of a dry run.
  const renewed = results
    .filter(({ failure, delivered }) => failure === undefined || delivered)
    .map(({ name }) => name);
  const line = `${isDryRun ? 'would renew' : 'renewed'} the URLs of ${someOf(renewed, 'clusters')}\n`;
  if (renewed.length > 0) (isJson ? io.err : io.out)(line);
  else if (!needsSync && leftOut.length === 0 && !isJson) io.err('no cluster needs a refresh\n');
  return code;
}
