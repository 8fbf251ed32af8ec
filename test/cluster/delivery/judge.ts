/** Compares what a cluster has with the objects of its files. It shares no code with postern's own comparison. */
import { expect } from 'vitest';
import { resourceOf } from '../../support/fixtures/manifests.ts';
import { callApi } from '../production/api.ts';
import { keyOf } from './appliers.ts';

const GROUP = 'admissionregistration.k8s.io/v1';
const KINDS = [
  'MutatingWebhookConfiguration',
  'ValidatingWebhookConfiguration',
  'ValidatingAdmissionPolicy',
  'ValidatingAdmissionPolicyBinding',
];

/** What the API server fills in. */
const DEFAULTS = { scope: '*', matchPolicy: 'Equivalent' };

function withoutDefaults(value) {
  if (Array.isArray(value)) return value.map(withoutDefaults);
  if (typeof value !== 'object' || value === null) return value;

  const isEmpty = (field) => typeof field === 'object' && Object.keys(field ?? {}).length === 0;
  const fields = Object.entries(value).map(([key, field]) => [key, withoutDefaults(field)]);
  return Object.fromEntries(fields.filter(([key, field]) => !isEmpty(field) && DEFAULTS[key] !== field));
}

/** The webhooks and native policies, and the variables of the sender, which a setting adds and drops. */
function contentOf(objects) {
  const content = ({ kind, webhooks = [], spec }) => {
    if (kind === 'Deployment') return spec.template.spec.containers[0].env.map(({ name }) => name).sort();
    return withoutDefaults(spec ?? webhooks);
  };
  const compared = objects.filter(({ kind }) => [...KINDS, 'Deployment'].includes(kind));
  return Object.fromEntries(compared.map((object) => [keyOf(object), content(object)]));
}

export async function installedObjects(cluster) {
  const paths = [
    ...KINDS.map((kind) => [kind, `/apis/${GROUP}/${resourceOf({ kind })}`]),
    ['Deployment', '/apis/apps/v1/namespaces/postern/deployments'],
  ];
  const lists = paths.map(async ([kind, path]) => {
    const { items } = await callApi(cluster, path);
    return items.map((item) => ({ kind, ...item }));
  });
  return (await Promise.all(lists)).flat();
}

export async function expectEqualToFiles(cluster, wanted) {
  expect(contentOf(await installedObjects(cluster))).toEqual(contentOf(wanted));
}

export function collectionPath(object) {
  const { apiVersion, metadata } = object;
  const group = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
  const namespace = metadata.namespace ? `/namespaces/${metadata.namespace}` : '';
  return `${group}${namespace}/${resourceOf(object)}`;
}

/** Creates an object as a dry run. Resolves to `admitted`, or to the API server's message. */
export function verdictOn(cluster, object) {
  return callApi(cluster, `${collectionPath(object)}?dryRun=All`, object).then(
    () => 'admitted',
    ({ message }) => message,
  );
}
