/** What to type to get a first answer from a function. */
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Io, shellCommand } from '#authoring/output';

const REVIEWS = [
  { file: 'host-network.json', phase: 'validate', about: 'a Pod in the host network: the example policies deny it' },
  { file: 'pod.json', phase: 'mutate', about: 'a plain Pod: the example policies patch it' },
] as const;

/**
 * `url` is that of a cluster, with its token. The text is empty for a project's copy of the command, which has no
 * examples.
 */
export function curlLines(url: string, { built }: Pick<Io, 'built'>): string {
  const blocks = REVIEWS.map(({ file, phase, about }) => {
    const path = fileURLToPath(new URL(`../examples/reviews/${file}`, built));
    if (!existsSync(path)) return '';

    const fromHere = relative('.', path);
    const body = ['-H', 'content-type: application/json', '-d', `@${fromHere.startsWith('..') ? path : fromHere}`];
    const trust = url.startsWith('https:') ? ['--insecure'] : [];
    return `\n# ${about}\n${shellCommand(['curl', ...trust, `${url}/${phase}`, ...body])}\n`;
  });
  return blocks.join('');
}

/** Turns the URL of a server that listens on all addresses into one that this machine can call. */
export function onLoopback(url: string): string {
  return url.replace(/\[::\]|(?<=\/)0\.0\.0\.0/, '127.0.0.1');
}
