/** Runs a command line: finds the verb, shows help, and turns errors into messages and exit codes. */

import { type ExitCode, type Io, withoutControls } from '#authoring/output';
import { InputError } from '#engine/diagnostics';
import { RELEASE } from '#runtime/serve/release.ts';
import { didYouMean, readArguments } from './arguments.ts';
import { check } from './check/check.ts';
import { diff } from './check/diff.ts';
import { upgradeCheck } from './check/upgrade-check.ts';
import { compile } from './compile.ts';
import { completion } from './completion.ts';
import { clusters } from './connect/clusters.ts';
import { connect } from './connect/connect.ts';
import { disconnect } from './connect/disconnect.ts';
import { doctor } from './connect/doctor.ts';
import { webhooks } from './connect/explain.ts';
import { facts } from './connect/facts.ts';
import { joinFleet } from './connect/join.ts';
import { rotate } from './connect/rotate.ts';
import { lsp } from './editor/lsp.ts';
import { evaluate } from './eval.ts';
import { exitCodeOf } from './exit-code.ts';
import { history } from './fleet/history.ts';
import { init } from './fleet/init.ts';
import { promote } from './fleet/promote.ts';
import { publish } from './fleet/publish.ts';
import { pull } from './fleet/pull.ts';
import { reserve } from './fleet/reserve.ts';
import { rollback } from './fleet/rollback.ts';
import { status } from './fleet/status.ts';
import { suspend } from './fleet/suspend.ts';
import { sync } from './fleet/sync.ts';
import { verify } from './fleet/verify.ts';
import { flagsOf, helpOf, overview } from './help.ts';
import { inspect } from './inspect.ts';
import { add } from './library/add.ts';
import { catalog } from './library/catalog.ts';
import { lint } from './lint.ts';
import { exportPolicies } from './migrate/export.ts';
import { importPolicies } from './migrate/import.ts';
import { openConsole } from './pages/console.ts';
import { playground } from './pages/playground.ts';
import { report } from './report/report.ts';
import { serve } from './serve/serve.ts';
import { test } from './test.ts';
import type { Verb } from './verb.ts';

/** In the order of the overview. */
const GROUPS: Readonly<Record<string, readonly Verb[]>> = {
  'daily use': [init, joinFleet, add, test, lint, check, sync, status, doctor, report, rollback, suspend],
  'now and then': [
    catalog,
    importPolicies,
    exportPolicies,
    diff,
    upgradeCheck,
    playground,
    openConsole,
    history,
    promote,
    serve,
    reserve,
    disconnect,
    lsp,
    completion(() => VERBS),
  ],
  'low-level, for scripts and for clusters that postern.yaml does not declare': [
    publish,
    connect,
    rotate,
    clusters,
    facts,
    webhooks,
    verify,
    pull,
    compile,
    inspect,
    evaluate,
  ],
};
export const VERBS: readonly Verb[] = Object.values(GROUPS).flat();

/** Runs a command line. Never rejects. */
export async function postern(args: readonly string[], io: Io): Promise<ExitCode> {
  const safe = withoutControls(io);
  return exitCodeOf(() => run(args, safe), safe);
}

async function run([name, ...rest]: readonly string[], io: Io): Promise<ExitCode> {
  if (name === undefined) {
    io.err(overview(GROUPS));
    return 2;
  }
  if (name === '--version' || name === '-V') {
    io.out(`${RELEASE}\n`);
    return 0;
  }
  const asked = name === 'help' ? rest[0] : undefined;
  if (name === '--help' || name === '-h' || (name === 'help' && asked === undefined)) {
    io.out(overview(GROUPS));
    return 0;
  }
  const verb = VERBS.find((candidate) => candidate.name === (asked ?? name));
  if (!verb) {
    const names = VERBS.map((known) => known.name);
    const hint = didYouMean(asked ?? name, names) ?? 'see `postern --help`';
    throw new InputError(`unknown command \`${asked ?? name}\`; ${hint}`);
  }
  const parsed =
    asked === undefined ? readArguments(rest, flagsOf(verb), (text) => io.err(`warning: ${text}\n`)) : undefined;
  if (!parsed || parsed.given('help')) {
    io.out(helpOf(verb));
    return 0;
  }
  return verb.run(parsed, io);
}
