/**
 * Documents of kind `Exception`: for a while, some objects get a warning where a policy would deny them, or are spared a mutation
 * (docs/guides/exceptions.md).
 */

import * as v from 'valibot';
import type { Diagnostic } from '#engine/diagnostics';
import type { ExactVersion } from '#engine/kubernetes';
import { type CompiledException, type CompiledPolicies, clusterSelectorOf } from '#engine/policy';
import { described, readBy } from '#engine/schema';
import { DAY_MS, HOUR_MS, stringAt, WEEK_MS } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';
import { narrowingOf } from './allowed-values.ts';
import { compileConditions } from './conditions.ts';
import { isEveryNamespace, namespaceWarnings } from './missing-namespaces.ts';
import { namingErrors, unknownNames } from './names.ts';
import { coversOnlyPodLevelLists, impliedChecks, scopeFaults } from './scope.ts';

const UNIT_MS: Readonly<Record<string, number>> = { h: HOUR_MS, d: DAY_MS, w: WEEK_MS };
const TIME = 'a date like 2027-03-31, or a time like 2027-03-31T12:00:00Z';

const text = v.pipe(v.string(), v.regex(/\S/, 'a string that is not empty'));
const name = v.pipe(v.string(), v.regex(/^[^*\s]+$/, 'a name, without wildcards'));
// The names of Pods are matched by a regular expression, whose backtracking grows with each `*`.
const pattern = v.pipe(
  v.string(),
  v.regex(/^[^\s*]*(?:\*[^\s*]*){0,3}$/, 'a name, or a pattern like runner-* with at most three *'),
  v.minLength(1, 'a name, or a pattern like runner-*'),
);
const image = v.pipe(
  v.string(),
  v.regex(/^[\w.:@/*-]+$/, 'an image like registry.example.com/agent, with a tag or digest or without'),
  // `*.example.com/agent` would also match `evil.io/x.example.com/agent`.
  v.check(
    (written) => /^[^*/]+(?:\/.*|[:@][^/]*)?$/.test(written),
    'an image whose registry has no *, like registry.example.com/team/*',
  ),
);
const condition = v.strictObject({ name, expression: text });
const kind = v.pipe(v.string(), v.regex(/^[A-Z][\w-]*$/, 'a kind like Deployment'));
const some = <Item extends v.GenericSchema>(item: Item): v.GenericSchema<v.InferInput<Item>[], v.InferOutput<Item>[]> =>
  v.pipe(v.array(item), v.minLength(1, 'a list with at least one item'));

const PORT = 'a port from 1 to 65535';
const port = v.pipe(v.number(), v.integer(PORT), v.minValue(1, PORT), v.maxValue(65_535, PORT));
const hostPath = v.strictObject({
  path: described('Exactly as the volume has it.', v.string()),
  writable: v.exactOptional(described('By default each mount must be read-only.', v.boolean())),
  containers: v.exactOptional(
    described('Who may mount it. By default all that the exception names.', v.array(pattern)),
  ),
});
const allowed = v.pipe(
  v.strictObject({
    capabilities: v.exactOptional(v.array(v.string())),
    hostPaths: v.exactOptional(v.array(hostPath)),
    hostPorts: v.exactOptional(v.array(port)),
    sysctls: v.exactOptional(v.array(v.string())),
  }),
  v.check((lists) => Object.keys(lists).length > 0, 'a map with capabilities, hostPaths, hostPorts or sysctls'),
);

export const EXCEPTION_SCHEMA = v.strictObject({
  apiVersion: v.literal('postern.dev/v1'),
  kind: v.literal('Exception', 'Exception, Attestor or TrustedRoot'),
  metadata: v.strictObject({
    name: v.pipe(v.string(), v.regex(/^[a-z0-9][a-z0-9.-]{0,252}$/, 'lower-case letters, digits, dots and dashes')),
    labels: v.exactOptional(v.record(v.string(), v.string())),
    annotations: v.exactOptional(v.record(v.string(), v.string())),
  }),
  spec: v.strictObject({
    policies: v.exactOptional(described('Names of ValidatingAdmissionPolicies.', some(name))),
    mutations: v.exactOptional(described('Names of MutatingAdmissionPolicies.', some(name))),
    checks: v.exactOptional(described('Names of checks of these policies. By default all.', some(name))),
    containers: v.exactOptional(
      described('Names of containers, or patterns like `init-*`. By default all.', some(pattern)),
    ),
    images: v.exactOptional(
      described('Images of containers, like `registry.example.com/team/*`. By default all.', some(image)),
    ),
    allow: v.exactOptional(described('The only values that these containers may have. By default any.', allowed)),
    matchConditions: v.exactOptional(
      described('CEL expressions over `object`, `oldObject` and `request`. Each must be true.', some(condition)),
    ),
    clusters: v.exactOptional(described('Names of clusters. By default all.', some(name))),
    namespaces: v.exactOptional(
      described(
        'Names, or patterns like `team-*`. `["*"]` means all. Required, unless all `objects` are of kinds without a namespace.',
        some(pattern),
      ),
    ),
    objects: v.exactOptional(
      described(
        'By default all. A name can be a pattern like `runner-*`. A workload includes its Pods.',
        some(v.strictObject({ kind, name: pattern })),
      ),
    ),
    reason: described('Why the exception is needed.', text),
    owner: described('Who will remove the need for it.', text),
    expires: described(
      'The last day on which it holds, in UTC, or the time at which it ends.',
      v.pipe(
        v.string(),
        v.regex(/^\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))?$/, TIME),
        v.check(exists, TIME),
      ),
    ),
  }),
});

/** The exceptions among the documents. `definitions` are all CustomResourceDefinitions at hand. */
export function compileExceptions(
  documents: readonly PolicyDocument[],
  { validating, mutating }: Pick<CompiledPolicies, 'validating' | 'mutating'>,
  kubernetes: ExactVersion,
  definitions: readonly PolicyDocument[] = [],
): { readonly exceptions: readonly CompiledException[]; readonly diagnostics: readonly Diagnostic[] } {
  const known = { policies: validating.map(({ name }) => name), mutations: mutating.map(({ name }) => name) };
  const exceptions: CompiledException[] = [];
  const diagnostics: Diagnostic[] = [];
  for (const document of documents.filter(({ apiVersion }) => apiVersion.startsWith('postern.dev/'))) {
    if (document.kind === 'Attestor' || document.kind === 'TrustedRoot') continue;
    const read = readBy(EXCEPTION_SCHEMA, document.object);
    if ('faults' in read) {
      for (const { path, message } of read.faults) {
        const advice = path.join('.') === 'spec.expires' ? durationAdvice(document) : {};
        diagnostics.push({
          severity: 'error',
          code: 'invalid-exception',
          message,
          span: document.span(path),
          ...advice,
        });
      }
      continue;
    }
    const errors = namingErrors(document, read.value.spec);
    diagnostics.push(...errors);
    if (errors.length > 0) continue;

    const { namespaces, ...everywhere } = read.value.spec;
    const meant: typeof read.value.spec = isEveryNamespace(namespaces) ? everywhere : read.value.spec;
    const given = { policies: [], ...meant };
    const checks = impliedChecks(given, validating);
    const scope = { ...given, ...(checks && { checks }) };
    const { matchConditions: written = [], allow = {}, containers, images, ...spec } = scope;
    const named = { ...(containers && { containers }), ...(images && { images }) };
    const narrowing = narrowingOf(allow, named, coversOnlyPodLevelLists(scope, validating));
    const conditions = compileConditions(document, [...written, ...narrowing.conditions], kubernetes);
    const clusterSelector = clusterSelectorOf(document.object);
    exceptions.push({
      name: document.name,
      ...spec,
      ...narrowing.fields,
      ...(conditions.compiled.length > 0 && { matchConditions: conditions.compiled }),
      ...(clusterSelector === undefined ? {} : { clusterSelector }),
      expires: endOf(spec.expires),
    });
    diagnostics.push(...scopeFaults(document, given, validating), ...conditions.diagnostics);
    diagnostics.push(...unknownNames(document, read.value.spec, known), ...namespaceWarnings(document, definitions));
  }
  return { exceptions, diagnostics };
}

/** The advice for `expires: 14d`. It is empty for a value that is not a duration. */
function durationAdvice({ object }: PolicyDocument): Pick<Diagnostic, 'help' | 'expiresInMs'> {
  const [, count, unit = ''] =
    /^(\d{1,4}) ?([hdw])(?:ours?|ays?|eeks?)?$/.exec(stringAt(object, 'spec', 'expires')) ?? [];
  const unitMs = UNIT_MS[unit];
  if (unitMs === undefined) return {};

  return { help: 'a duration would start again at each sync, so write its end', expiresInMs: Number(count) * unitMs };
}

/** `Date.parse` takes the 30th of February for a day in March. */
function exists(time: string): boolean {
  const day = time.slice(0, 10);
  return !Number.isNaN(Date.parse(time)) && new Date(day).toISOString().startsWith(day);
}

function endOf(expires: string): string {
  return new Date(Date.parse(expires) + (expires.includes('T') ? 0 : DAY_MS)).toISOString().replace('.000', '');
}
