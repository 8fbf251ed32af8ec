/** Documents for a fleet that are well-formed, and that only their surroundings show to be slips. */

import type { ViewRequest } from '#authoring/simulate';
import type { PolicyDocument } from '#compiler/compile';
import { usedDocuments } from '#compiler/compile/used-documents.ts';
import type { Diagnostic } from '#engine/diagnostics';
import { type FieldPath, type Labels, nearest, parseSelectorText, selectorMatches } from '#engine/kubernetes';
import { CLUSTERS_ANNOTATION, type CompiledException, clusterSelectorOf } from '#engine/policy';
import { stringifyJson, stringsAt } from '#engine/values';

/** Warnings. `declared` are the clusters of postern.yaml. */
export function fleetSlips(
  documents: readonly PolicyDocument[],
  declared?: ViewRequest['declared'],
): readonly Diagnostic[] {
  return [...unusedParams(documents), ...unknownClusters(documents, declared)];
}

/** Warnings. `now` is in milliseconds since the epoch. */
export function expiredExceptions(
  documents: readonly PolicyDocument[],
  exceptions: readonly CompiledException[],
  now: number,
): readonly Diagnostic[] {
  const ended = new Set(exceptions.filter(({ expires }) => Date.parse(expires) <= now).map(({ name }) => name));
  return documents
    .filter(({ kind, name }) => kind === 'Exception' && ended.has(name))
    .map(({ name, span }) => ({
      severity: 'warning',
      code: 'exception-expired',
      message: `exception \`${name}\` has expired`,
      help: 'remove it, or give it a later date',
      span: span(['spec', 'expires']),
    }));
}

/** Params for a group of clusters, with a slip in their kind, name or namespace. */
function unusedParams(given: readonly PolicyDocument[]): readonly Diagnostic[] {
  const used = new Set(usedDocuments(given));
  return given
    .filter((one) => !used.has(one) && stringifyJson(one.object).includes(`"${CLUSTERS_ANNOTATION}":`))
    .map(({ kind, name, span }) => ({
      severity: 'warning',
      code: 'unknown-annotation',
      message: `${kind} \`${name}\` has \`${CLUSTERS_ANNOTATION}\`, but is the param of no binding`,
      help: 'compare it with the `paramKind` of the policy and the `paramRef` of the binding',
      span: span(['metadata', 'name']),
    }));
}

function unknownClusters(
  documents: readonly PolicyDocument[],
  declared: ViewRequest['declared'] = {},
): readonly Diagnostic[] {
  const names = Object.keys(declared);
  if (names.length === 0) return [];
  const fleet = Object.values(declared).map(({ labels = {} }) => labels);
  return documents.flatMap(({ kind, object, span }) => {
    const warning = (path: FieldPath, message: string, help: string): Diagnostic => ({
      severity: 'warning',
      code: 'unknown-cluster',
      message,
      span: span(path),
      help,
    });
    const selector = clusterSelectorOf(object) ?? '';
    const slip = nameAsSelector(selector, declared) ?? selectorSlip(selector, fleet);
    const named = kind === 'Exception' ? stringsAt(object, 'spec', 'clusters') : [];
    return [
      ...(slip ? [warning(['metadata', 'annotations', CLUSTERS_ANNOTATION], ...slip)] : []),
      ...named.flatMap((name, index) =>
        names.includes(name)
          ? []
          : warning(['spec', 'clusters', index], `there is no cluster \`${name}\``, helpFor(nearest(name, names))),
      ),
    ];
  });
}

type Slip = readonly [message: string, help: string];

function helpFor(near: string | undefined): string {
  return near === undefined ? 'compare it with `clusters` in postern.yaml' : `did you mean \`${near}\`?`;
}

/** Finds a cluster's name in place of a label's key, as in `prod`, `!prod` or `dev,prod`. */
function nameAsSelector(text: string, declared: NonNullable<ViewRequest['declared']>): Slip | undefined {
  const selector = parseSelectorText(text);
  if ('error' in selector) return undefined;

  const keys = Object.values(declared).flatMap(({ labels = {} }) => Object.keys(labels));
  const name = selector.requirements.find(({ key }) => Object.hasOwn(declared, key) && !keys.includes(key))?.key;
  if (name === undefined) return undefined;

  const [label] = Object.entries(declared[name]?.labels ?? {});
  return [
    `\`${name}\` is the name of a cluster, but \`${CLUSTERS_ANNOTATION}\` needs a label selector`,
    label
      ? `select by the \`labels\` in postern.yaml, such as \`${label.join('=')}\``
      : `give it \`labels: {cluster: ${name}}\` in postern.yaml, and select \`cluster=${name}\``,
  ];
}

/** `!legacy` is fine while no cluster has that label. `env!=prd` is not: it selects prod. */
function selectorSlip(text: string, fleet: readonly Labels[]): Slip | undefined {
  const selector = parseSelectorText(text);
  if ('error' in selector) return undefined;
  for (const { key, values } of selector.requirements) {
    const known = fleet.flatMap((labels) => (Object.hasOwn(labels, key) ? (labels[key] ?? []) : []));
    const nearKey = known.length === 0 && resembling(key, fleet.flatMap(Object.keys));
    if (nearKey) return [`no cluster has the label \`${key}\``, helpFor(nearKey)];
    for (const value of values.filter((one) => !known.includes(one))) {
      const near = resembling(
        value,
        known.filter((one) => !values.includes(one)),
      );
      if (near) return [`no cluster has \`${key}=${value}\``, helpFor(near)];
    }
  }

  const selectsAny = fleet.some((labels) => selectorMatches(selector, labels));
  return selectsAny
    ? undefined
    : [`\`${text}\` selects no cluster`, 'compare it with the `labels` of the clusters in postern.yaml'];
}

/** Also `production` for `prod`. */
function resembling(word: string, known: readonly string[]): string | undefined {
  return nearest(word, known) ?? known.find((one) => one.includes(word) || word.includes(one));
}
