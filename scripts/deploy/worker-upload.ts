/** Deploys one Worker with wrangler, unless the live one is the same. */
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeWhole } from '#authoring/files';
import type { Io } from '#authoring/output';
import { SECRETS_FOLDER } from './project.ts';
import { type Command, CommandFailed, type Shell, type Variables } from './shell.ts';

/** The code with which Cloudflare refuses an upload that binds a dataset, if Analytics Engine is not enabled. */
const NO_ANALYTICS_ENGINE = 10_089;

/** Such a table of a TOML file, up to the next one. */
const DATASET_TABLE = /^\[\[analytics_engine_datasets\]\].*(?:\r?\n(?!\[).*)*/gm;

/** It exists only during an upload. It is beside wrangler.toml, because the paths in it are relative. */
const CONFIG_WITHOUT_METRICS = 'wrangler.without-metrics.toml';

/** The last finished deployment of each configuration. wrangler itself would make a new version each time. */
const RECORD_FILE = join(SECRETS_FOLDER, 'workers.json');

interface Deployment {
  readonly version: string;
  /** Of the files and the command. */
  readonly digest: string;
  readonly url: string | undefined;
}

/** A line of the file WRANGLER_OUTPUT_FILE_PATH. */
interface OutputEntry {
  readonly type: string;
  readonly version_id?: string;
  readonly targets?: readonly string[];
  /** Of the type `command-failed`. */
  readonly code?: number;
}

/** Resolves to the Worker's URL, if it has one. `folders` have the files that wrangler uploads. */
export async function deployWorker(
  shell: Shell,
  io: Io,
  config: string,
  flags: readonly string[],
  folders: readonly string[],
  liveVersion: string | undefined,
): Promise<string | undefined> {
  const command: Command = ['wrangler', 'deploy', '--config', config, ...flags];
  const digest = digestOf(`${command}${readFileSync(config)}`, folders);
  const record: Record<string, Deployment> = existsSync(RECORD_FILE)
    ? JSON.parse(readFileSync(RECORD_FILE, 'utf8'))
    : {};
  const last = record[config];
  if (last?.digest === digest && last.version === liveVersion) return last.url;

  const scratch = mkdtempSync(join(tmpdir(), 'postern-deploy-'));
  try {
    const outputFile = join(scratch, 'output.jsonl');
    try {
      shell.change(command, uploadVariables(outputFile));
    } catch (error) {
      const lacksAnalytics = readEntries(outputFile).some(({ code }) => code === NO_ANALYTICS_ENGINE);
      if (!(error instanceof CommandFailed && lacksAnalytics)) throw error;

      io.err(
        `warning: the account has not enabled Analytics Engine, so the function is deployed without metrics. To get them, enable it in the dashboard, delete ${RECORD_FILE}, and deploy again\n`,
      );
      uploadWithoutMetrics(shell, config, flags, outputFile);
    }
    if (shell.isDryRun) return undefined;

    const deployment = { ...readOutput(readEntries(outputFile)), digest };
    await writeWhole(RECORD_FILE, JSON.stringify({ ...record, [config]: deployment }));
    return deployment.url;
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

function uploadWithoutMetrics(shell: Shell, config: string, flags: readonly string[], outputFile: string): void {
  writeFileSync(CONFIG_WITHOUT_METRICS, readFileSync(config, 'utf8').replace(DATASET_TABLE, ''));
  try {
    const command: Command = ['wrangler', 'deploy', '--config', CONFIG_WITHOUT_METRICS, ...flags];
    shell.change(command, uploadVariables(outputFile));
  } finally {
    rmSync(CONFIG_WITHOUT_METRICS);
  }
}

/** The second variable turns off the build step, whose advice is to run `npm run deploy`. */
function uploadVariables(outputFile: string): Variables {
  return { WRANGLER_OUTPUT_FILE_PATH: outputFile, POSTERN_DEPLOYING: 'true' };
}

/** wrangler appends to the file, and makes none if it fails early. */
function readEntries(outputFile: string): readonly OutputEntry[] {
  const lines = existsSync(outputFile) ? readFileSync(outputFile, 'utf8').split('\n') : [];
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
}

/** A target is like `https://postern.acme.workers.dev`, or `postern.example.com (custom domain)` (wrangler: `triggersDeploy`). */
function readOutput(entries: readonly OutputEntry[]): Omit<Deployment, 'digest'> {
  const { version_id: version = '', targets = [] } = entries.find(({ type }) => type === 'deploy') ?? {};

  const [domain] = targets.flatMap((target) => /^(\S+) \(custom domain/.exec(target)?.[1] ?? []);
  return { version, url: domain ? `https://${domain}` : targets.find((target) => target.startsWith('https://')) };
}

function digestOf(settings: string, folders: readonly string[]): string {
  const entries = folders.flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }));
  const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));

  const hash = createHash('sha256').update(settings);
  for (const file of files.sort()) hash.update(`\0${file}\0`).update(readFileSync(file));
  return hash.digest('hex');
}
