/**
 * What the files of a project make run, as facts: a map from a place, like `serverless.yml: provider.memorySize`, to its
 * value. Comments, layout and scripts are left out. None of this uses postern's own code.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { basename, join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { filesIn } from './projects.ts';

/** The field that tells the items of a list apart, so that a new item does not move the others. */
const IDENTITIES = ['name', 'Sid', 'PolicyName'];

function flatten(value, place) {
  if (value === null || typeof value !== 'object') return [[place, JSON.stringify(value)]];
  if (!Array.isArray(value)) return Object.entries(value).flatMap(([key, inner]) => flatten(inner, `${place}.${key}`));

  return value.flatMap((item) => {
    const identity = IDENTITIES.map((field) => item?.[field]).find((name) => typeof name === 'string');
    return identity ? flatten(item, `${place}[${identity}]`) : [[`${place}[${JSON.stringify(item)}]`, 'listed']];
  });
}

function factsOf(label, value) {
  return flatten(value, '').map(([place, text]) => [`${label}: ${place.replace(/^\./, '')}`, text]);
}

/** CloudFormation's tags, such as `!Sub`, are read as plain values. */
const readYaml = (text) => parse(text, { logLevel: 'silent' });

export function objectFacts(label, text) {
  const objects = parseAllDocuments(text).flatMap((document) => document.toJS() ?? []);
  return objects.flatMap((object) => factsOf(`${label} ${object.kind}/${object.metadata?.name}`, object));
}

/** For TOML, HCL and shell variables: each line, with the section or block that it is in. */
function lineFacts(label, text) {
  let section = '';
  return text.split('\n').flatMap((line) => {
    if (/^\s*(?:#|$)/.test(line)) return [];
    if (/^\[|^\w.*\{$/.test(line)) section = `${line} `;
    return [[`${label}: ${section}${line.trim().replace(/\s+/g, ' ')}`, 'written']];
  });
}

/** Steps may change. What stays is each job's triggers and rights, its actions, and the secrets and variables it gets. */
function workflowFacts(label, text) {
  const { jobs, ...workflow } = readYaml(text);
  const summaries = Object.entries(jobs).map(([id, { steps, ...job }]) => {
    const gets = JSON.stringify(steps).match(/\b(?:secrets|vars)\.\w+/g) ?? [];
    const uses = steps.flatMap((step) => step.uses ?? []);
    const ofTeam = JSON.stringify(steps).match(/HTTPS_PROXY|\.\/connect-to-vpn|\.\/notify/g) ?? [];
    return [id, { ...job, gets, uses, ofTeam }];
  });

  const facts = factsOf(label, { ...workflow, jobs: Object.fromEntries(summaries) });
  return facts.filter(([place]) => !place.endsWith('.description'));
}

const yamlFacts = (label, text) => factsOf(label, readYaml(text));

/** By the path of a file in the repository. */
const READERS = [
  [/\.github\/workflows\/.*\.yml$/, workflowFacts],
  [/^\.gitlab|^admission\/(?:postern\.yaml|serverless\.yml|service\.yaml|package\.json)$/, yamlFacts],
  [/\/postern\/(?:aws\/.*|argo-cd)\.yaml$/, yamlFacts],
  [/\/wrangler.*\.toml$|\/postern\/terraform\//, lineFacts],
];

/** A new file in `postern/` runs only once somebody applies it. */
const isOnOffer = (path, oldPaths) => path.includes('/postern/') && !oldPaths.includes(path);

/**
 * `root` is the repository, whose project is in `admission`. `helm` is the path of that program. `oldPaths` are the files
 * that the repository had before the upgrade.
 */
export function runningFacts(root, helm, oldPaths) {
  const paths = filesIn(root).filter((path) => !isOnOffer(path, oldPaths));
  const facts = paths.flatMap((path) => {
    const [, read] = READERS.find(([pattern]) => pattern.test(path)) ?? [];
    const label = basename(path).replace('-staging', '');
    return read?.(label, fs.readFileSync(join(root, path), 'utf8')) ?? [];
  });

  // Such a file is the team's, and any program of theirs may read it.
  for (const path of paths.filter((one) => !one.includes('/postern/'))) facts.push([`file ${path}`, 'present']);

  const project = join(root, 'admission');
  if (fs.existsSync(join(project, 'values.yaml'))) {
    const args = ['template', 'release', 'postern/chart', '--values', 'values.yaml', '--set', 'image=postern:1'];
    facts.push(...objectFacts('chart', execFileSync(helm, args, { cwd: project, encoding: 'utf8' })));
  }
  return new Map(facts.filter(([place]) => !/\.Description$|: Description$/.test(place)));
}

/** Lines like `serverless.yml: provider.memorySize: 512 -> 1024`. What one side lacks is `none`. */
export function differences(before, after) {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((place) => before.get(place) !== after.get(place))
    .map((place) => `${place}: ${before.get(place) ?? 'none'} -> ${after.get(place) ?? 'none'}`);
}
