/** A registry, and a decider with a policy for scans. Its webhook fails open, and it has `onUnavailable: Allow`. */
import { onTestFinished } from 'vitest';
import { encodeBundle } from '#runtime/bundle';
import { createDecider } from '#runtime/serve';
import { attestorOf, compiledOf, reviewOf } from '../../support/images/documents.ts';
import { stopHedging } from '../../support/images/hedging.ts';
import { startRegistry } from '../../support/images/registry.ts';

export async function startScanDecider(options, { pem, policies, attestor = 'scans' }) {
  const registry = await startRegistry(options);
  onTestFinished(registry.close);
  stopHedging();
  const spec = { images: [`${registry.host}/shop/*`], key: pem, transparencyLog: false, onUnavailable: 'Allow' };
  const { bytes, digest } = await encodeBundle({ compiled: compiledOf([...policies, attestorOf(spec, attestor)]) });
  let ahead = 0;
  const decider = createDecider({ now: () => Date.now() + ahead });
  await decider.loadBundle(digest, bytes);

  /** No verdict of an earlier call is left in the cache. */
  const ask = async (...images) => {
    ahead += 600_001;
    registry.requests.length = 0;
    const text = reviewOf(images.map(({ pinned }) => pinned));
    const task = { cluster: 'prod', phase: 'validate', digest, text, budgetMs: 200_000, failsOpen: true };
    const { allowed, status, warnings = [] } = JSON.parse((await decider.decide(task)).body).response;
    return allowed ? ['admitted', ...warnings].join('; ') : `denied: ${status.message}`;
  };
  return { registry, ask };
}
