/** Finds how much of its facts a policy can read, so that a snapshot need hold no more. It errs toward too much. */

import { constantString, parse } from '#engine/cel';
import { parseSelector } from '#engine/kubernetes';
import { type CompiledPolicy, expressionsOf } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { type Call, FieldsRead } from './fields-read.ts';
import { PossibleKeys } from './possible-keys.ts';

export interface FactsRead {
  /** The keys of annotations. `undefined` for all. */
  readonly namespaceAnnotations: readonly string[] | undefined;
  readonly paramAnnotations: readonly string[] | undefined;
  /** The paths of the fields, in which `*` stands for any key, and `**` for all that follows. */
  readonly namespacePaths: readonly (readonly string[])[];
  readonly paramPaths: readonly (readonly string[])[];
  /** Each call of a look-up. Only a list with literal labels has a selector, like `exec=false,tier=db`. */
  readonly lookups: readonly { apiVersion: string; resource: string; selector: string | undefined }[];
}

/**
 * `params` are all that the policy can get, if those are known. The result is `undefined` if an expression does not
 * parse.
 */
export function factsReadBy(policy: CompiledPolicy, params: readonly JsonObject[] | undefined): FactsRead | undefined {
  const keys = new PossibleKeys(params);
  const read = new FieldsRead(['namespaceObject', 'params'], (expr) => keys.of(expr));
  const others = expressionsOf({ ...policy, variables: [] }).map((expression) => ({ name: undefined, expression }));

  for (const { name, expression } of [...policy.variables, ...others]) {
    const result = parse(expression.source, { quotedNames: true });
    if ('issues' in result) return undefined;
    keys.add(result.parsed.expr, name);
    read.add(result.parsed.expr, name);
  }

  const namespacePaths = read.roots.get('namespaceObject') ?? [];
  const paramPaths = read.roots.get('params') ?? [];
  return {
    namespaceAnnotations: annotationsIn(namespacePaths),
    paramAnnotations: annotationsIn(paramPaths),
    namespacePaths,
    paramPaths,
    lookups: read.calls.map(({ call }) => {
      const [apiVersion = '', resource = ''] = call.args.map(constantString);
      return { apiVersion, resource, selector: selectorOf(call) };
    }),
  };
}

function annotationsIn(paths: readonly (readonly string[])[]): readonly string[] | undefined {
  const keys: string[] = [];

  for (const [first, second, key] of paths) {
    if (first === '**') return undefined;
    if (first !== 'metadata' && first !== '*') continue;

    if (second === '**') return undefined;
    if (second !== 'annotations' && second !== '*') continue;

    if (key === '*' || key === '**') return undefined;
    if (key) keys.push(key);
  }
  return keys;
}

function selectorOf({ name, args: [, , , labels] }: Call): string | undefined {
  if (name !== 'List' || labels?.kind !== 'map' || labels.entries.length === 0) return undefined;

  const pairs = labels.entries.map(({ key, value }) => [constantString(key), constantString(value)]);
  if (pairs.flat().includes(undefined)) return undefined;

  const matchLabels: Record<string, string> = Object.fromEntries(pairs);
  if ('error' in parseSelector({ matchLabels })) return undefined;
  return Object.entries(matchLabels)
    .map((pair) => pair.join('='))
    .sort()
    .join();
}
