/** Words the error for an object that is defined twice. */
import { type Diagnostic, position, type Span } from '#engine/diagnostics';
import { clusterSelectorOf } from '#engine/policy';
import type { PolicyDocument } from './policy-document.ts';

/** `first` is the earlier definition. `isParam` says whether both could be a policy's param. */
export function repeatedObjectError(document: PolicyDocument, first: PolicyDocument, isParam: boolean): Diagnostic {
  const advice = isParam ? overrideAdvice(document, first) : '';
  return {
    severity: 'error',
    code: 'duplicate-object',
    message: `${document.kind} \`${document.name}\` is defined twice`,
    span: document.span(['metadata', 'name']),
    help: `the other one is in ${placeText(first.span(['metadata', 'name']))}${advice}`,
  };
}

/** Continues the help for two params of which only one has a selector, as a default and its override. Otherwise empty. */
function overrideAdvice(document: PolicyDocument, other: PolicyDocument): string {
  const [selector, second] = [document, other].flatMap(({ object }) => clusterSelectorOf(object) ?? []);
  if (selector === undefined || second !== undefined) return '';

  const [, key, value] = /^\s*([\w./-]+)\s*==?\s*([\w.-]+)\s*$/.exec(selector) ?? [];
  const example = key === undefined ? '' : `, such as \`${key}!=${value}\``;
  return `. The one without \`postern/clusters\` is for all clusters, and nothing overrides it: give it a selector for the remaining clusters${example}`;
}

function placeText({ source, start }: Span): string {
  return `${source.name}:${position(source, start).line}`;
}
