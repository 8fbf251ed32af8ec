/** Whatever users write into names, messages and file names stays text, for the real reader of each format. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import sarifSchema from '@microsoft/jest-sarif/lib/schemas/sarif-2.1.0-rtm.5.json';
import { Ajv } from 'ajv';
import fc from 'fast-check';
import { marked } from 'marked';
import { expect, it } from 'vitest';
import { validateXML } from 'xmllint-wasm';
import { COMPARISON_REPORTS, type Judged, REPORTS, withoutObject } from '#authoring/check';
import { textReporter } from '#authoring/check/reports/text-report.ts';
import { skipped } from '#authoring/check/results.ts';
import { oneLine, paint, withoutControls } from '#authoring/output';
import { testIo } from '../../support/fake-io.ts';
import { runPostern } from '../../support/run-postern.ts';

const userText = fc.string({
  minLength: 1,
  unit: fc.constantFrom(
    ...'a \'"`\\|<>&*_~#%,:;$!?\n\r\t\u0007\u009b\u202e\u2028\uffff😀',
    ...[
      '\u001b[2J',
      '\u001b[31m',
      '<b>',
      '&amp;',
      ']]>',
      '[a](b)',
      'www.example.com',
      '@a',
      '$(echo a)',
      '%0A',
      '\n::error::a',
      '{0}',
    ],
  ),
});

const { $schema: _, id: __, ...schema } = sarifSchema;
const URI = /^(?:[\w.~!$&'()*+,;=:@/-]|%[\dA-F]{2})*$/;
const isSarif = new Ajv({
  strict: false,
  unicodeRegExp: false,
  formats: { uri: URI, 'uri-reference': URI, 'date-time': true },
}).compile(schema);
const CONTROLS = /[^\P{Cc}\n]|[\u202e\u2028]/u;
const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'", '#124': '|' };

it('text stays text in every writer', { timeout: 120_000 }, async () => {
  const xml: string[] = [];
  const commands = new Map();
  const property = fc.property(userText, (text) => {
    const place = { file: text, line: 1 };
    const findings = [{ policy: 'policy', action: 'Deny', message: text, isAboutPods: false }] as const;
    const judged: Judged = { name: text, subject: { object: {}, place }, result: 'denied', findings };
    const skips = [skipped('invalid', text, place), skipped('harmless', text, place)];
    const all = [judged, ...skips];
    const comparison = {
      changes: [{ was: judged, now: judged, patchChanges: [] }],
      count: 1,
      skips,
      exitCode: 1,
    } as const;

    const io = testIo();
    const reporter = textReporter(io);
    reporter.add(all);
    reporter.end();
    const terminal = io.output() + COMPARISON_REPORTS.text(comparison, io);
    expect(terminal).not.toMatch(CONTROLS);
    // GitHub Actions reads commands from the log of a job.
    expect(terminal).not.toMatch(/^\s*::error/m);

    const html = marked.parse(COMPARISON_REPORTS.markdown(comparison, io), { async: false });
    const cells = [...html.matchAll(/<td>(.*)<\/td>/g)].map(([, cell = '']) => cell.replace(/<\/?code>|<br>/g, ''));
    expect(cells).toHaveLength(7);
    expect(cells.join('')).not.toContain('<');
    expect(cells[0]?.replace(/&(#?\w+);/g, (_, name) => ENTITIES[name] ?? '').trim()).toBe(oneLine(text).trim());

    const lines = REPORTS.github(all, '').split(/[\r\n]/);
    const [, ...parts] = /^::error file=([^,:]*),line=1,title=policy::(.*)$/s.exec(lines[0] ?? '') ?? [];
    expect([lines.length, ...parts.map(decodeURIComponent)]).toEqual([4, text, `${text}: policy: ${text}`]);

    const sarif = JSON.parse(REPORTS.sarif(all, ''));
    expect(isSarif(sarif) || isSarif.errors).toBe(true);
    const [{ locations, message }] = sarif.runs[0].results;
    expect(decodeURIComponent(locations[0].physicalLocation.artifactLocation.uri)).toBe(text);
    expect(message.text).not.toMatch(/\[a\]\(|(?<!\{)\{0\}/);

    const piped = testIo();
    withoutControls(piped).out(REPORTS.json(all, ''));
    expect(JSON.parse(piped.output())[0].object).toBe(text);

    const line = { resource: 'roles', namespace: text, name: text, operation: 'CREATE', digest: '', reasons: [] };
    const [, words] = /^ {2}kubectl (.*) -o yaml \|/m.exec(withoutObject(line).message) ?? [];
    commands.set(text, `printf '%s\\0' ${words}`);

    xml.push(REPORTS.junit(all, ''));
  });
  fc.assert(property, { seed: 1, numRuns: 200 });
  expect(execFileSync('bash', { input: [...commands.values()].join('\n'), encoding: 'utf8' })).toBe(
    [...commands.keys()].map((text) => `get\0roles\0${text}\0-n\0${text}\0`).join(''),
  );
  const files = xml.map((contents, index) => ({ fileName: `${index}.xml`, contents }));
  const junit = readFileSync(new URL('junit.xsd', import.meta.url), 'utf8');
  expect(await validateXML({ xml: files, schema: junit })).toMatchObject({ valid: true, errors: [] });
});

it('no command passes an escape sequence on, but its own colours', async () => {
  const { err } = await runPostern(['lint', '-'], { stdin: 'kind: "\u001b[2J' });
  expect(err).toContain('"\\u001b[2J');
  const coloured = { ...testIo(), colours: true };
  withoutControls(coloured).out(paint(coloured, 'red', '\u001b[2J'));
  expect(coloured.output()).toBe('\u001b[31m\\u001b[2J\u001b[39m');
});
