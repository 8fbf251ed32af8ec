/** Writes an answer as a test that expects it (docs/guides/testing.md). */

import { type Admission, combinePhases, type WrittenImages } from '#authoring/simulate';
import { writeYaml } from '#compiler/manifest';
import type { AccessAnswer, AccessNeed } from '#engine/policy';
import { isObject, type Json, type JsonObject, own, stringAt } from '#engine/values';

export interface TestParts {
  /** The request of the test: `object`, `user` and so on. */
  readonly request: JsonObject;
  readonly namespaces: readonly JsonObject[];
  readonly params: readonly JsonObject[];
  readonly access: readonly (readonly [AccessNeed, AccessAnswer])[];
  readonly images: WrittenImages;
  readonly before: JsonObject | undefined;
  readonly result: Admission;
}

export function testText({ request, namespaces, params, access, images, before, result }: TestParts): string {
  const subject = own(request, 'object') ?? own(request, 'oldObject');
  const kind = stringAt(subject, 'kind') || 'request';
  const test = {
    name: `a ${kind} that is ${result.allowed ? 'allowed' : 'denied'}`,
    ...request,
    expect: expectationOf(result, before),
  };
  const object = {
    ...(namespaces.length > 0 ? { namespaces } : {}),
    ...(params.length > 0 ? { params } : {}),
    ...(access.length > 0 ? { access: { default: 'NoOpinion', rules: access.map(ruleOf) } } : {}),
    ...(images.length > 0 ? { images: images as Json } : {}),
    tests: [test],
  };
  const text = 'Save this beside the policies as tests.yaml, and run `postern test`.';
  return writeYaml([{ object, comments: [{ path: [], text }] }]);
}

function expectationOf(result: Admission, before: JsonObject | undefined): JsonObject {
  const { verdict, decisions } = combinePhases(result);
  const { status, warnings } = verdict;
  const message = decisions.find(({ action }) => action === 'Deny')?.message ?? status?.message ?? '';
  const patched = before && result.object ? changedMembers(before, result.object) : undefined;
  return {
    allowed: result.allowed,
    ...(status ? { code: status.code ?? 0, message } : {}),
    warnings,
    ...(patched === undefined ? {} : { patched }),
  };
}

/** The members of an object that are not in another one; lists are whole. */
function changedMembers(before: Json | undefined, after: Json): Json | undefined {
  if (!isObject(before) || !isObject(after))
    return JSON.stringify(before) === JSON.stringify(after) ? undefined : after;
  const changed = Object.entries(after).flatMap(([key, value]): [string, Json][] => {
    const part = changedMembers(own(before, key), value);
    return part === undefined ? [] : [[key, part]];
  });
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}

/** A rule that fits only this question. */
function ruleOf([need, answer]: readonly [AccessNeed, AccessAnswer]): JsonObject {
  const { verb, path, resource } = need;
  const { group = '', resource: name = '', subresource = '', namespace = '', name: object = '' } = resource ?? {};
  const what = { apiGroup: group, resource: name, subresource, namespace, name: object };
  const members = path === undefined ? what : { path };
  return { verb, ...members, decision: answer.decision };
}
