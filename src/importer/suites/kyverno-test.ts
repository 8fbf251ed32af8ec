/**
 * Converts a `kyverno-test.yaml` to test cases: one for each item of `results` and each object that it names. Unlike in
 * Kyverno's CLI, the objects get the defaults of an API server, unless a case then fails (trial-run.ts).
 */

import { type JsonObject, objectAt, objectsAt, stringAt } from '#engine/values';
import type { ImportEntry } from '../entry.ts';
import type { Input } from '../input.ts';
import { exceptedPolicies } from '../kyverno/exceptions/exceptions.ts';
import { REQUEST_NAMESPACE_VARIABLE } from '../kyverno/variables/context.ts';
import { isMutatingPolicy, type ManifestFields, withoutEmptyFields } from '../native.ts';
import { type ImportedCase, isNamespace, namespaceFrom, namespaceObject, type Suite } from './cases.ts';
import { mismatchOf } from './kyverno-mismatch.ts';

const RESULT = [
  'policy',
  'rule',
  'kind',
  'resource',
  'resources',
  'namespace',
  'result',
  'patchedResource',
  'patchedResources',
] as const;

/** Converts a test file. A case that cannot be converted gets a note. Throws `Unsupported`. */
export async function kyvernoCases(
  document: Input,
  { entries, exceptions, settings, read, note }: Suite,
): Promise<readonly ImportedCase[]> {
  if (!document.at('checks').isEmpty) note('its `checks` are not converted: they assert on the output of Kyverno');

  const objects = (await Promise.all(document.at('resources').items().map(read))).flat();
  const [values = document.at('values')] = await read(document.at('variables'));
  const [user] = await read(document.at('userinfo'));
  const [context] = await read(document.at('context'));
  const stored = context?.at('spec', 'resources').items() ?? [];
  const ownExceptions = (await Promise.all(document.at('exceptions').items().map(read))).flat();
  const results = document.at('results').items();
  const tested = entries.filter((entry) => results.some((item) => isAbout(item, entry)));

  const namespaces = [
    ...stored.filter(isNamespace).map(namespaceFrom),
    ...values
      .at('namespaceSelector')
      .items()
      .map((namespace) => namespaceObject(namespace.at('name').string(), namespace.at('labels').object())),
    ...values.at('namespaces').items().map(namespaceFrom),
  ];

  const cases: ImportedCase[] = [];
  for (const item of results) {
    const entry = tested.find((candidate) => isAbout(item, candidate));
    if (!entry) {
      note(
        `the cases of ${item.at('policy').string()} ${item.at('rule').string()} are not converted: it is not imported`,
      );
      continue;
    }

    const result = item.fields(RESULT, ['isValidatingPolicy', 'isMutatingPolicy']);
    const patched = [...(await read(result.patchedResources)), ...(await read(result.patchedResource))];
    const names = [...result.resources.strings(), result.resource.string()].filter(Boolean);
    const ofKind = objects.filter(
      (candidate) => result.kind.isEmpty || candidate.at('kind').value === result.kind.string().split('/').at(-1),
    );
    for (const name of names)
      if (!ofKind.some((candidate) => hasName(candidate, name))) note(`found no object ${name}`);

    for (const object of ofKind.filter(
      (candidate) => names.length === 0 || names.some((name) => hasName(candidate, name)),
    )) {
      const name = `${object.at('kind').string()} ${fullName(object)}`;
      const request = requestOf(
        object,
        mockedValues(values, entry, nameOf(object)),
        entry,
        stored.filter((candidate) => !isNamespace(candidate)),
      );
      const after = patched.find(
        (candidate) =>
          candidate.at('kind').value === object.at('kind').value && fullName(candidate) === fullName(object),
      );
      const expect = expectationOf(result.result, entry, after, entries);
      const hasOtherExceptions = exceptionNames(entry, ownExceptions) !== exceptionNames(entry, exceptions);

      if (request && expect)
        cases.push({
          entry,
          test: withoutEmptyFields({
            name,
            ...request,
            user: user?.at('userInfo').value,
            namespaces,
            expect,
          }),
          mismatch: mismatchOf({ suite: document, entry, object, tested, hasOtherExceptions, settings }),
        });
      else
        note(
          `the case ${name} is not converted: it ${request ? 'has no patched object for these rules' : 'mocks variables'}`,
        );
    }
  }

  return cases;
}

function nameOf(object: Input): string {
  return object.at('metadata', 'name').string();
}

/** Returns the names of the PolicyExceptions for a policy, as one string to compare. */
function exceptionNames({ source: { manifest } }: ImportEntry, exceptions: readonly Input[]): string {
  const names = [manifest.name, `${manifest.namespace}/${manifest.name}`];
  const ofPolicy = exceptions.filter((exception) => exceptedPolicies(exception).some((name) => names.includes(name)));
  return ofPolicy.map(fullName).sort().join();
}

function fullName(object: Input): string {
  return `${object.at('metadata', 'namespace').string() || 'default'}/${nameOf(object)}`;
}

function hasName(object: Input, name: string): boolean {
  return name === nameOf(object) || name === fullName(object);
}

/** Whether an item of `results` is about an imported entry. A rule that autogen has made counts as its origin. */
function isAbout(result: Input, { source: { manifest }, rule, policies }: ImportEntry): boolean {
  const isPolicy = [manifest.name, `${manifest.namespace}/${manifest.name}`].includes(result.at('policy').string());
  if (policies.length === 0 || !isPolicy) return false;
  if (rule === undefined) return true;

  const testedRule = result.at('rule').string();
  return rule === testedRule.replace(/^autogen-(cronjob-)?/, '');
}

/**
 * Collects the variables that the `values` of a test mock for a rule and an object. Those for the object win over those
 * for the rule, and both over the global ones.
 */
function mockedValues(values: Input, entry: ImportEntry, object: string): JsonObject {
  const withName = (list: Input, name: string | undefined): readonly Input[] =>
    list.items().filter((item) => item.at('name').value === name);
  const parts = withName(values.at('policies'), entry.source.manifest.name).flatMap((policy) => [
    ...withName(policy.at('rules'), entry.rule),
    ...withName(policy.at('resources'), object),
  ]);
  return Object.assign({}, values.at('globalValues').object(), ...parts.map((part) => part.at('values').object()));
}

/**
 * Builds the fields of a test's request. `stored` are the objects that look-ups and params find.
 *
 * Only the operation, the namespace and the data of the policy's ConfigMap (`<name>.data.<key>`) can be mocked. Returns
 * `undefined` for any other mock, and if the policy needs a param and the test gives none.
 */
function requestOf(
  { value }: Input,
  mocked: JsonObject,
  entry: ImportEntry,
  stored: readonly Input[],
): ManifestFields | undefined {
  const { 'request.operation': operation = 'CREATE', 'request.namespace': namespace, ...others } = mocked;
  const reference =
    objectAt(entry.policies[0]?.bindings[0], 'spec', 'paramRef') ?? entry.configMap ?? localConfigMap(entry);
  const data = Object.entries(others).map(([key, text]) => [/^\w+\.data\.(.+)/.exec(key)?.[1], text] as const);
  if (data.some(([key]) => !key || !reference) || (reference && data.length + stored.length === 0)) return undefined;

  const metadata = {
    name: stringAt(reference, 'name'),
    namespace: stringAt(reference, 'namespace') || stringAt(value, 'metadata', 'namespace') || 'default',
  };

  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: Object.fromEntries(data) };
  return {
    operation: operation === 'CREATE' ? undefined : operation,
    namespace,
    object: operation === 'DELETE' ? undefined : value,
    oldObject: operation === 'UPDATE' || operation === 'DELETE' ? value : undefined,
    params: [...stored.map((object) => object.value), ...(data.length > 0 ? [configMap] : [])],
  };
}

/** Returns the name of the ConfigMap that a rule looks up in the namespace of the request, if it has one. */
function localConfigMap({ source }: ImportEntry): JsonObject | undefined {
  const local = objectsAt(source.value, 'context').find((entry) =>
    REQUEST_NAMESPACE_VARIABLE.test(stringAt(entry, 'configMap', 'namespace')),
  );
  const name = stringAt(local, 'configMap', 'name');
  return local && !name.includes('{{') ? { name } : undefined;
}

/**
 * Converts Kyverno's result to the `expect` of a test. Returns `undefined` for a mutation whose expected object is not
 * known.
 */
function expectationOf(
  result: Input,
  entry: ImportEntry,
  patched: Input | undefined,
  entries: readonly ImportEntry[],
): JsonObject | undefined {
  const outcome = result.choice(['pass', 'skip', 'fail', 'warn', 'error']);
  if (!entry.policies.some(isMutatingPolicy)) return { allowed: outcome === 'pass' || outcome === 'skip' };
  // A patched object is the result of all rules of the policy; `skip` only speaks of one.
  const rules = entries.filter(({ source }) => source.manifest === entry.source.manifest);
  if (outcome === 'skip' && rules.length === 1) return { unchanged: true };
  const isWhole = rules.every(({ refusal }) => !refusal);
  return outcome === 'pass' && patched && isWhole ? { object: patched.value, idempotent: false } : undefined;
}
