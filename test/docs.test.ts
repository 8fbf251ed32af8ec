/** The documentation is true as far as a test can see: links, verbs and flags. `test/cluster/docs.cluster.ts` runs the commands. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { loadVerbs } from '#apps/cli/commands.ts';
import { SHIPPED_NAMES } from '#authoring/catalog/shipped-names.ts';
import { DECLARED_CLUSTER, PROJECT_SCHEMA } from '#fleet/project/schema.ts';
import { commandBlocks } from './support/documentation.ts';
import { RELEASES } from './support/releases.ts';

const VERBS = await loadVerbs();

const root = fileURLToPath(new URL('..', import.meta.url));
const PAGES = [
  'README.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'SECURITY.md',
  'examples/fleet/README.md',
  'examples/hono-app/README.md',
  ...readdirSync(join(root, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];
const textOf = (page: string): string => readFileSync(join(root, page), 'utf8');

/** GitHub's anchor of a heading. */
const anchorOf = (heading: string): string =>
  heading
    .toLowerCase()
    .replace(/[^\w\- ]/g, '')
    .replaceAll(' ', '-');

function isBroken(target, anchor) {
  if (!existsSync(join(root, target))) return true;

  const headings = anchor === undefined ? [] : [...textOf(target).matchAll(/^#+ (.+)$/gm)];
  return anchor !== undefined && !headings.some(([, heading = '']) => anchorOf(heading) === anchor);
}

/** The different matches of a pattern in the files of these Git pathspecs. */
function matchesIn(pattern, ...paths) {
  const files = String(execFileSync('git', ['ls-files', '-zco', '--exclude-standard', ...paths], { cwd: root }));
  const present = files.split('\0').filter((file) => file !== '' && existsSync(join(root, file)));
  const found = new Set(present.flatMap((file) => textOf(file).match(pattern) ?? []));
  expect(found.size).toBeGreaterThan(0);
  return [...found];
}

describe.each(PAGES)('%s', (page) => {
  const text = textOf(page);

  it('links to files and headings that exist', () => {
    const broken = [...text.matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)]+))?\)/g)]
      .concat([...text.matchAll(/ src(?:set)?="([^"]+)"/g)])
      .filter(([, path = '', anchor]) => isBroken(path === '' ? page : join(dirname(page), path), anchor))
      .map(([link]) => link);
    expect(broken).toEqual([]);
  });

  it('links each term of the glossary at most once', () => {
    const terms = text.match(/(?<=glossary\.md#)[\w-]+/g) ?? [];
    expect(terms).toEqual([...new Set(terms)]);
  });

  it('names verbs and flags that exist', () => {
    const spans = [...text.matchAll(/`([^`\n]+)`/g)].map(([, code = '']) => code);
    const lines = commandBlocks(page).flatMap((block) => block.lines);
    const wrong = [...spans, ...lines].filter((code) => {
      const [, name, rest = ''] = /^postern ([a-z]\S*)([^#|]*)/.exec(code) ?? [];
      const verb = VERBS.find((one) => one.name === name);
      const flags = [...rest.matchAll(/ --([a-z][a-z-]*)/g)].map(([, flag = '']) => flag);
      return (
        name !== undefined &&
        !['help', 'version'].includes(name) &&
        !(verb && flags.every((flag) => flag === 'help' || Object.hasOwn(verb.flags, flag)))
      );
    });
    expect(wrong).toEqual([]);
  });
});

it('messages, templates and comments name pages that exist', () => {
  const named = matchesIn(
    /(?<![\w-]\/)docs\/[\w/-]+\.md(#[\w-]+)?/g,
    ':!docs',
    ':!test/compat/fixtures',
    ':!test/vectors',
  );
  expect(named.filter((link) => isBroken(...link.split('#')))).toEqual([]);
});

it('the sources and the manual name earlier releases by version or store format, not by commit', () => {
  const earliest = ['e4efc45', 'b642035', 'ff4c1a5', 'ada7d13', 'a296064', '5ff5bd8'];
  const commits = [...earliest, ...RELEASES.map(({ commit }) => commit)];
  const pattern = new RegExp(`${commits.join('|')}|store format`, 'g');
  expect(matchesIn(pattern, 'src', 'docs', 'README.md')).toEqual(['store format']);
});

it('only the changelog names a release of postern', () => {
  const inChangelog = textOf('CHANGELOG.md').match(/(?<=^## )[\d.]+/gm);
  const releases = [...inChangelog, ...RELEASES.map(({ version }) => version)];
  const namesRelease = (page) =>
    textOf(page)
      .match(/\d+(?:\.\d+)+/g)
      ?.some((version) => releases.includes(version));

  expect(PAGES.filter(namesRelease)).toEqual(['CHANGELOG.md']);
});

// The site's sidebars are made from these tables.
it.each([
  ['docs/', /^docs\/(?!adr\/|maintainers\/|README)/],
  ['docs/maintainers/', /^docs\/maintainers\/(?!README)/],
])('the index of %s has a row for each of its pages, and says what the page is for', (folder, pattern) => {
  const rows = [...textOf(`${folder}README.md`).matchAll(/^\| \[.+?\]\((\w.+?)\) \| .+\. \|$/gm)];
  expect(rows.map(([, path]) => folder + path).sort()).toEqual(PAGES.filter((page) => pattern.test(page)).sort());
});

it('no page keeps a hidden anchor for an old address', () => {
  expect(PAGES.filter((page) => /<a id="\w/.test(textOf(page)))).toEqual([]);
});

it("the README's example policy is that of the tutorial", () => {
  for (const page of ['README.md', 'docs/start/tutorial.md'])
    expect(textOf(page)).toContain(textOf('examples/policies/no-host-network.yaml'));
});

it('the glossary has each term once, in the order of the alphabet', () => {
  const lists = textOf('docs/reference/glossary.md')
    .split(/^## .*/m)
    .slice(1)
    .map((section) => section.match(/(?<=^### ).+/gm));

  expect(lists).toEqual(lists.map((terms) => terms.toSorted()));
  expect([...new Set(lists.flat())]).toEqual(lists.flat());
});

it.each([
  // Stored fields keep the older name, as in `backstop: true`, and so does the JSON field `backstopDue`.
  ['native copy', /\b(?:a|the|no|native) backstop|(?<=[a-z])Backstop|\bbackstop(?!Due)[A-Z]/],
  ['shipped polic', /policy library|library polic|LibraryPolicy/],
])('the manual and the sources say "%s…", and use no other name', (term, others) => {
  const pattern = new RegExp(`${term}|${others.source}`, 'g');
  const shipped = SHIPPED_NAMES.map((name) => `policies/${name}`);
  expect(matchesIn(pattern, 'src', 'docs', ...shipped, 'README.md')).toEqual([term]);
});

it.each([
  ['metric', /(?<=')postern_\w+(?=')/g, 'docs/reference/interfaces.md', 'src'],
  // `connection` is an event of Node's server.
  ['log event', /(?<=event: ')(?!connection')[a-z-]+/g, 'docs/reference/interfaces.md', 'src', 'functions'],
  ['variable', /POSTERN_[A-Z\d_]+/g, 'docs/reference/settings.md', 'src', 'functions'],
  ['alert', /(?<=alert: )\w+/g, 'docs/operate/function.md', 'deploy/prometheus-rules.yaml'],
])('the manual has every %s', (_, pattern, page, ...paths) => {
  expect(matchesIn(pattern, ...paths).filter((name) => !textOf(page).includes(`\`${name}\``))).toEqual([]);
});

it('the reference has every field of postern.yaml, and the JSON of every command', () => {
  const firstCells = (page) =>
    textOf(page)
      .match(/^\|[^|]+/gm)
      .join();
  const fields = Object.keys({ ...PROJECT_SCHEMA.entries, ...DECLARED_CLUSTER.entries });
  expect(fields.filter((name) => !firstCells('docs/reference/settings.md').includes(`\`${name}\``))).toEqual([]);
  const commands = VERBS.filter(({ flags }) => flags.output?.choices?.includes('json')).map(({ name }) => name);
  const headings = textOf('docs/reference/json.md')
    .match(/^## .*/gm)
    .join(' ')
    .split(' ');
  const hasJson = (name) => headings.includes(name) || firstCells('docs/reference/json.md').includes(`\`${name}\``);
  expect(commands.filter((name) => name !== 'publish' && !hasJson(name))).toEqual([]);
});

/** The files whose warnings docs/reference/lint.md lists. */
const LINTED = [
  ...readdirSync(join(root, 'src/authoring/lint/traps')).map((name) => `src/authoring/lint/traps/${name}`),
  'src/authoring/lint/exception-reach.ts',
  'src/authoring/lint/own-work.ts',
  'src/authoring/lint/stale-roots.ts',
  'src/compiler/compile/attestors/slips.ts',
  'src/compiler/compile/lookups/lookups.ts',
  'src/compiler/compile/patches/patch-faults.ts',
  'src/compiler/compile/compile-policies.ts',
  'src/compiler/compile/warnings/configuration-warnings.ts',
  'src/compiler/compile/cross-document-checks.ts',
  'src/compiler/compile/repeated-object.ts',
  'src/compiler/compile/exceptions/missing-namespaces.ts',
  'src/compiler/compile/exceptions/scope.ts',
  'src/compiler/compile/versions/lowest-version.ts',
  'src/compiler/compile/warnings/rule-corrections.ts',
  'src/compiler/compile/warnings/rule-warnings.ts',
  'src/compiler/compile/warnings/string-includes.ts',
  'src/compiler/compile/warnings/type-warnings.ts',
  'src/authoring/lint/unfiltered.ts',
  'src/authoring/lint/webhooks/hazards.ts',
];

it('docs/reference/lint.md has a row for each code of a warning, and no other', () => {
  const source = LINTED.map(textOf).join('\n');
  const rows = [...textOf('docs/reference/lint.md').matchAll(/^\| `([a-z-]+)` \|/gm)].map(([, code = '']) => code);
  const written = [...source.matchAll(/(?<!Extract<Issue, \{ readonly )\bcode: ((?:'[a-z-]+'(?: \| )?)+)/g)].flatMap(
    ([, codes = '']) => codes.split(' | ').map((code) => code.replaceAll("'", '')),
  );
  expect(written.filter((code) => !rows.includes(code))).toEqual([]);
  const elsewhere = [
    'yaml-boolean',
    'yaml-tag',
    'invisible-character',
    'exception-without-policy',
    'exception-expired',
    'impossible-name',
    'unknown-annotation',
    'unknown-cluster',
    'denied-before-mutation',
    'workloads-differ',
    'invisible-indent',
  ];
  expect(rows.filter((code) => !source.includes(`'${code}'`) && !elsewhere.includes(code))).toEqual([]);
});

it.each(['docs/guides/recipes.md', 'docs/guides/policies.md'])('in %s, a denied update has the status 403', (page) => {
  const blocks = [...textOf(page).matchAll(/^```yaml\n([\s\S]*?)^```$/gm)].map(([, block]) => block);
  const validations = blocks
    .filter((block) => /operations: \[.*UPDATE/.test(block))
    .flatMap((block) => parseAllDocuments(block).flatMap((document) => document.toJS().spec?.validations ?? []));

  expect(new Set(validations.map(({ reason }) => reason))).toEqual(new Set(['Forbidden']));
});

/** Limits that the code cannot remove, and that a shorter page must not lose. */
it.each([
  ['docs/reference/webhooks.md', /order of their names.*does not promise/],
  ['docs/reference/differences.md', /\*\*late match\*\*.*\n.*\*\*early default\*\*/],
  ['policies/image-mirror/README.md', /later webhook sees the mirror's name/],
  ['docs/guides/application-teams.md', /merge request pipeline.*`merge-request-pipeline: true`/],
])('%s keeps its caveat', (page, caveat) => expect(textOf(page)).toMatch(caveat));
