/** Traces an object of a rendered Helm chart back to a line of its template. */

import { dirname, join } from 'node:path';
import { readOptionalText } from '#authoring/files';
import { groupBy, memo, stringAt } from '#engine/values';
import type { PlaceFinder } from './documents.ts';

/**
 * The comment that Helm puts before each document. Its path begins with the chart's name, which need not be that of its
 * folder, so the group captures only the rest.
 */
const SOURCE = /^# Source: [^/\n]+\/(.+?)\r?$/m;

/**
 * A line that occurs more often than this does not help to tell the parts of a template apart, and is not used to find
 * candidates. The limit keeps the time linear in the number of objects.
 */
const MOST_CANDIDATES = 8;
const CACHED_TEMPLATES = 256;

/** One document of a template. */
interface TemplatePart {
  readonly kind: string;
  /** The line that names the kind. */
  readonly line: number;
  /** Its lines without `{{`, trimmed. */
  readonly plainLines: readonly string[];
}

type LineFinder = (document: string, kind: string) => number;

/** Returns the path of a rendered document's template, relative to the chart's folder. */
export function templatePathOf(document: string): string | undefined {
  return SOURCE.exec(document)?.[1];
}

/**
 * Creates a function that finds an object's template file, and the line there that names its kind. It finds nothing if
 * the file cannot be read, as for a dependency that is an archive. `chart` is the path of Chart.yaml.
 */
export function templatePlaces(chart: string): PlaceFinder {
  const cached = memo<LineFinder | undefined>(CACHED_TEMPLATES);
  return (document, object) => {
    const path = templatePathOf(document);
    if (path === undefined || path.split('/').includes('..')) return undefined;

    const file = join(dirname(chart), path);
    const lineOf = cached(file, () => {
      const text = readOptionalText(file);
      return text === undefined ? undefined : lineFinder(splitTemplate(text));
    });
    return lineOf && { file, line: lineOf(document, stringAt(object, 'kind')) };
  };
}

/**
 * Creates a function that finds the line of a rendered document in one template, or 1 if no part has its kind. If
 * several parts have that kind, it picks the candidate with the fewest plain lines that the document lacks.
 */
function lineFinder(parts: readonly TemplatePart[]): LineFinder {
  const byKind = groupBy(parts, ({ kind }) => kind);
  const occurrences = parts.flatMap((part) => part.plainLines.map((text) => ({ part, text })));
  const byLine = groupBy(occurrences, ({ part, text }) => `${part.kind} ${text}`);

  return (document, kind) => {
    const ofKind = byKind.get(kind) ?? [];
    if (ofKind.length < 2) return ofKind[0]?.line ?? 1;

    const rendered = new Set(document.split('\n').map((text) => text.trim()));
    const rareLines = [...rendered]
      .map((text) => byLine.get(`${kind} ${text}`) ?? [])
      .filter(({ length }) => length <= MOST_CANDIDATES);
    const candidates = new Set([...ofKind.slice(0, MOST_CANDIDATES), ...rareLines.flat().map(({ part }) => part)]);

    const scored = [...candidates].map(({ line, plainLines }) => ({
      line,
      missing: plainLines.filter((text) => !rendered.has(text)).length,
    }));
    return scored.sort((left, right) => left.missing - right.missing)[0]?.line ?? 1;
  };
}

/** Splits a template at `---`, and returns a part for each top-level `kind:` line. */
function splitTemplate(template: string): readonly TemplatePart[] {
  const parts: TemplatePart[] = [];
  let plainLines: string[] = [];
  for (const [index, text] of template.split('\n').entries()) {
    if (text.startsWith('---')) plainLines = [];
    else if (!text.includes('{{')) plainLines.push(text.trim());

    // With `{{ if }}`, one document can name several kinds. They share its lines.
    const [, kind] = /^kind: *["']?(\w+)/.exec(text) ?? [];
    if (kind) parts.push({ kind, line: index + 1, plainLines });
  }
  return parts;
}
