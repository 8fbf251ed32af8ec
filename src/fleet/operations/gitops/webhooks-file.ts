/**
 * Reads and writes the file with a cluster's webhooks, with caches, because YAML is slow for a large fleet.
 *
 * CEL expressions are nearly all of the text, and a cluster with its own exceptions differs in a few of them. So each
 * expression is converted and cached by itself, and so is the frame: the file with `GAP` in place of each expression.
 * The results must equal those of `parseManifestObjects` and `manifestText` for the whole file, which
 * test/fleet/operations/bundles/work-shared-by-clusters.test.ts checks.
 */
import type { CommentedDocument, WebhookConfiguration } from '#compiler/webhook';
import { memo } from '#engine/values';
import { manifestText, parseManifestObjects } from '../objects/manifest-text.ts';
import { ADDRESS_PARTS, PLACEHOLDER, sharedByClusters } from './shared-text.ts';

/** Stands for each expression in a frame. */
const GAP = `${PLACEHOLDER}expression`;
/** The field as `manifestText` indents it, with all lines that are empty or indented further. No anchor or alias. */
const EXPRESSION_FIELD = /(?<=\n) {4}expression: [^&*\n][^\n]*\n(?: {5}[^\n]*\n| *\n)*/g;
/** The size of each cache of expressions. A cluster has about twenty. */
const MOST_EXPRESSIONS = 128;

const frameAsJson = sharedByClusters(ADDRESS_PARTS);
const frameAsYaml = sharedByClusters(ADDRESS_PARTS);
const expressionAsJson = memo<string | undefined>(MOST_EXPRESSIONS);
const expressionAsYaml = memo<string>(MOST_EXPRESSIONS);

/** Parses the file's webhook configurations. Returns none if the file is missing or damaged. */
export function webhooksIn(text = ''): readonly WebhookConfiguration[] {
  const expressions: (string | undefined)[] = [];
  const frame = text.replace(EXPRESSION_FIELD, (field) => {
    expressions.push(expressionAsJson(field, () => JSON.stringify(parseManifestObjects(field)[0]?.['expression'])));
    return `    expression: ${GAP}\n`;
  });
  const pieces = frameAsJson(frame, objectsAsJson).split(`"${GAP}"`);

  // In an edited file, such a line can be damaged, or a part of a longer string.
  const areAllFields = pieces.length === expressions.length + 1 && !expressions.includes(undefined);
  // INVARIANT: an earlier export wrote them
  return JSON.parse(areAllFields ? interleaved(pieces, expressions) : objectsAsJson(text));
}

/**
 * Formats webhook configurations as YAML. The expressions and the rest are converted apart, so that each can be cached.
 */
export function webhooksText(configurations: readonly CommentedDocument[]): string {
  const expressions: string[] = [];
  const frame = JSON.stringify(configurations, (key, value) => {
    if (key !== 'expression') return value;
    expressions.push(expressionAsYaml(value, () => scalarOf(value)));
    return GAP;
  });

  const pieces = frameAsYaml(frame, (json) => manifestText(JSON.parse(json))).split(`${GAP}\n`);
  return interleaved(pieces, expressions);
}

function objectsAsJson(yaml: string): string {
  return JSON.stringify(parseManifestObjects(yaml));
}

/** What follows `expression: ` in the file. Further lines are indented for that place. */
function scalarOf(expression: string): string {
  const object = { kind: 'ValidatingWebhookConfiguration', webhooks: [{ matchConditions: [{ expression }] }] };
  return manifestText([{ object, comments: [] }]).replace(/^.*?expression: /s, '');
}

function interleaved(pieces: readonly string[], expressions: readonly (string | undefined)[]): string {
  return pieces.map((piece, index) => piece + (expressions[index] ?? '')).join('');
}
