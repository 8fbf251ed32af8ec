/** The examples of the playground: the policies of this repository, with the requests of their tests. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';

/** These object only where a cluster lacks an object. No text can show that, so they have only the requests that pass. */
const DENIES_FOR_ABSENCE = ['network-policies'];

/** Returns an example for each of these policies of the repository in `root`. */
export function examples(root, names) {
  return Promise.all(names.map((name) => example(join(root, 'policies'), name)));
}

async function example(policies, name) {
  const read = (file) => readFile(join(policies, name, file), 'utf8').catch(() => undefined);
  const policy = await read('policy.yaml');
  const readme = await read('README.md');
  const { policies: _, tests, ...cluster } = parse((await read('test/tests.yaml')) ?? (await read('tests.yaml')));
  const params = cluster.params?.map((object) => yaml(object)) ?? [await read('params.yaml')];
  const namespaces =
    cluster.namespaces?.map((object) => yaml({ apiVersion: 'v1', kind: 'Namespace', ...object })) ?? [];
  const attestor = await read('test/attestor.yaml.off');
  const answers =
    cluster.images && yaml({ apiVersion: 'postern.dev/v1', kind: 'ImageAnswers', images: cluster.images });
  const binding = (await read('deny.yaml.off')) ?? (await read('binding.yaml'));
  return {
    name,
    category: parse(policy).metadata.annotations['postern/category'],
    what: /^- \*\*What:\*\* (.+)$/m.exec(readme)[1].replace(/\[([^\]]+)\]\([^)]+\)|`/g, '$1'),
    cluster: [policy, binding, attestor, answers, ...params, ...namespaces]
      .filter((text) => text !== undefined)
      .join('---\n'),
    requests: DENIES_FOR_ABSENCE.includes(name)
      ? tests.filter((test) => !hasEffect(test)).flatMap(request)
      : [request, reviewRequest].map((convert) => requestsOf(tests, convert)).find((found) => found.length > 0),
  };
}

/** First those that the policy denies, warns about or changes. Without any, there is nothing to see. */
function requestsOf(tests, convert) {
  const effective = tests.filter(hasEffect).flatMap(convert);
  return effective.length === 0 ? [] : [...effective, ...tests.filter((test) => !hasEffect(test)).flatMap(convert)];
}

function hasEffect({ expect }) {
  return (
    expect.allowed === false ||
    expect.violations?.length > 0 ||
    expect.patched !== undefined ||
    expect.object !== undefined
  );
}

/** Members of a test that the playground has fields for. */
const KNOWN = ['name', 'object', 'oldObject', 'operation', 'user', 'expect'];

function request(test) {
  const {
    name,
    object,
    oldObject,
    user = {},
    operation = object ? (oldObject ? 'UPDATE' : 'CREATE') : 'DELETE',
  } = test;
  if (!(object ?? oldObject) || Object.keys(test).some((key) => !KNOWN.includes(key)) || operation === 'CONNECT')
    return [];
  const { username = 'tester', groups = ['system:authenticated'] } =
    typeof user === 'string' ? { username: user } : user;
  const old = object && oldObject ? yaml(oldObject) : '';
  return [
    { name, object: yaml(object ?? oldObject), oldObject: old, operation, user: username, groups: groups.join(', ') },
  ];
}

/**
 * For a policy without a test that fits those fields. A whole request, such as an `exec`, becomes an AdmissionReview.
 * An object that the test sends `raw` gets the defaults of the API server.
 */
function reviewRequest({ raw: _, request: whole, ...test }) {
  const review = whole && { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: whole };
  return request(review ? { ...test, object: review } : test);
}

/** Kubernetes reads YAML 1.1, where a bare `yes` is a boolean. */
function yaml(object) {
  return stringify(object, { compat: 'yaml-1.1', indentSeq: false, lineWidth: 0, aliasDuplicateObjects: false });
}
