/**
 * The sender: the program that runs in each cluster, as `postern facts watch`. Start reading at `run.ts`, which starts
 * the three loops of `loops.ts`. Of the other parts, only `apps` may import it.
 */
export { watchAudits, watchFacts, watchProbes } from './loops.ts';
export { createProber } from './prober.ts';
export { runSender } from './run.ts';
export { createAuditor } from './send-audit.ts';
export { type SentProbe, sendProbe } from './send-probe.ts';
export { pushSnapshot, snapshotSender } from './send-snapshot.ts';
export { readSenderSettings } from './settings.ts';
