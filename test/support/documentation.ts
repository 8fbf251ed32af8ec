import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import { parse, stringify } from 'yaml';

export interface CommandBlock {
  /** Needs an account or a container registry. */
  readonly isCloud: boolean;
  /** Commands; those that go on in the next line are joined. */
  readonly lines: readonly string[];
}

/** A code block that is indented, as under a numbered step. The group is its indentation. */
const NESTED_BLOCK = /^( +)```.*\n(?:.*\n)*?\1```$/gm;

const TOMORROW = /\S+(?= +# write tomorrow's date)/g;

/**
 * The text of a page, by its path in the repository, with each code block moved to the left margin. Where it asks for
 * tomorrow's date, it has that.
 */
export function readPage(page: string): string {
  // A day more, so that a run across midnight does not see it expire.
  const tomorrow = new Date(Date.now() + 2 * 86_400_000).toISOString().slice(0, 10);
  const text = readFileSync(new URL(`../../${page}`, import.meta.url), 'utf8').replace(TOMORROW, tomorrow);
  return text.replace(NESTED_BLOCK, (block, indent: string) => block.replace(new RegExp(`^${indent}`, 'gm'), ''));
}

/** The shell commands of a page, block by block. */
export function commandBlocks(page: string): readonly CommandBlock[] {
  const text = readPage(page);
  return [...text.matchAll(/^```sh( cloud)?\n([\s\S]*?)^```$/gm)].map(([, cloud, body = '']) => ({
    isCloud: cloud !== undefined,
    lines: body
      .replace(/\\\n\s*/g, '')
      .split('\n')
      .filter((line) => line.trim() !== '' && !line.startsWith('#')),
  }));
}

/** Where the examples of a page run: a project, with `postern` on the path. */
export interface ExampleShell {
  /** Runs a script, expects its exit code, and returns what it printed. */
  run(script: string, code?: number): Promise<string>;
  write(path: string, text: string): Promise<void>;
}

/** What a `text` block matches: whole lines that follow each other. `…` stands for any text, and alone in a line for any lines. */
export function patternOf(shown: string): RegExp {
  const lines = shown.split('\n').map((line) => {
    if (line.trim() === '…') return '(?:.*\\n)*?';
    return `${line.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll('…', '.*')}\\n`;
  });
  return new RegExp(`^${lines.join('')}`, 'm');
}

const BLOCKS = /^```(yaml|sh)\n(.*?)^```\n(?:\n```text\n(.*?)\n```)?/gms;

/**
 * Follows a page from top to bottom, and returns how many scripts it ran.
 *
 * - A `yaml` block that begins with `# <path>.yaml` is written to that file. For postern.yaml, its fields are added.
 * - A `sh` block is run. It must succeed, unless it ends with a comment like `# exit code 1`.
 * - A `text` block right after a `sh` block must be in its output.
 */
export async function runExamples(page: string, { run, write }: ExampleShell): Promise<number> {
  const text = readPage(page);
  let scripts = 0;
  for (const [, language, body = '', shown] of text.matchAll(BLOCKS)) {
    if (language === 'sh' && !body.startsWith('#!')) {
      const printed = await run(`exec 2>&1\n${body}`, Number(/# exit code (\d)\n$/.exec(body)?.[1] ?? 0));
      if (shown !== undefined) expect.soft(patternOf(shown).test(printed), `${page}\n${body}\n${printed}`).toBe(true);
      scripts++;
    }
    const path = language === 'yaml' ? /^# (\S+\.yaml)\n/.exec(body)?.[1] : undefined;
    if (path === 'postern.yaml') await write(path, stringify({ ...parse(await run(`cat ${path}`)), ...parse(body) }));
    else if (path !== undefined) await write(path, body);
  }
  return scripts;
}
