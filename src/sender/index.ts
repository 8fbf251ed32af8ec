/**
 * The sender: the program that runs in each cluster, as `postern facts watch`. CI and people's commands import nothing
 * from here.
 */
export { watchAudits, watchFacts, watchProbes } from './loops.ts';
export { createProber } from './prober.ts';
export { runSender } from './run.ts';
export { createAuditor } from './send-audit.ts';
export { type SentProbe, sendProbe } from './send-probe.ts';
export { pushSnapshot, snapshotSender } from './send-snapshot.ts';
export { readSenderSettings } from './settings.ts';
