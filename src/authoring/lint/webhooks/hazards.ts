/** What the API accepts in webhook configurations, but can stop a cluster or leave requests unchecked. */

import { mayBeCalled, REQUEST_SECONDS } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import {
  apiVersionOf,
  BUILTIN_RESOURCES,
  fieldText,
  type NamedRule,
  splitResource,
  type UserInfo,
} from '#engine/kubernetes';
import { objectAt } from '#engine/values';
import { addedTimeouts, type Overrun } from './added-timeouts.ts';
import type { WrittenEntry, WrittenWebhook } from './validation.ts';

interface Hazard {
  readonly code: string;
  /** The field of the entry that can mend it. */
  readonly field: keyof WrittenWebhook;
  /** What can happen; `undefined` if it cannot. */
  readonly message: (entry: WrittenEntry) => string | undefined;
  readonly help: string;
}

const EXCLUDE_NAMESPACE = 'exclude the namespace: `{key: kubernetes.io/metadata.name, operator: NotIn, values: […]}`';
const NAME_RESOURCES = 'name the resources that the webhook needs, or set `failurePolicy: Ignore`';

const HAZARDS: readonly Hazard[] = [
  {
    code: 'never-called',
    field: 'rules',
    message: ({ webhook: { rules = [] } }) =>
      rules.length === 0 ? 'a webhook without rules is never called' : undefined,
    help: 'add a rule',
  },
  {
    code: 'kind-as-resource',
    field: 'rules',
    message: ({ webhook: { rules = [] } }) => {
      const names = rules.flatMap(({ resources = [] }) => resources);
      const row = BUILTIN_RESOURCES.find(({ kind, resource }) =>
        names.some((name) => name !== resource && name.toLowerCase() === kind.toLowerCase()),
      );
      return row && `rules name resources, not kinds: \`${row.kind}\` never matches`;
    },
    help: 'use the names that `kubectl api-resources` prints',
  },
  {
    code: 'fail-closed-everything',
    field: 'rules',
    message: (entry) =>
      failsClosed(entry) && coversAll(entry)
        ? 'while the webhook does not answer, nothing in the cluster can be changed'
        : undefined,
    help: NAME_RESOURCES,
  },
  {
    code: 'fail-closed-system',
    field: 'namespaceSelector',
    message: (entry) => {
      const resource = failsClosed(entry) ? firstSent(entry, WORKLOADS, 'kube-system') : undefined;
      return resource && `while the webhook does not answer, \`${resource}\` in \`kube-system\` cannot be changed`;
    },
    help: EXCLUDE_NAMESPACE,
  },
  {
    code: 'fail-closed-nodes',
    field: 'rules',
    message: (entry) => {
      const resource = failsClosed(entry)
        ? (firstSent(entry, NODE_WRITES) ?? firstSent(entry, ['leases'], NODE_LEASES))
        : undefined;
      return (
        resource && `while the webhook does not answer, nodes cannot write \`${resource}\`, and the cluster loses them`
      );
    },
    help: NAME_RESOURCES,
  },
  {
    code: 'blocks-itself',
    field: 'namespaceSelector',
    message: (entry) => {
      const { namespace = '' } = entry.webhook.clientConfig?.service ?? {};
      return namespace !== '' && failsClosed(entry) && firstSent(entry, ['pods', 'replicasets'], namespace)
        ? `the webhook must admit its own Pods in \`${namespace}\`: when all are gone, no new one can start`
        : undefined;
    },
    help: EXCLUDE_NAMESPACE,
  },
  {
    code: 'long-timeout',
    field: 'timeoutSeconds',
    message: ({ webhook: { timeoutSeconds = 10 } }) =>
      timeoutSeconds > 10
        ? `while the webhook does not answer, each request waits ${timeoutSeconds} seconds, also with \`failurePolicy: Ignore\``
        : undefined,
    help: 'a healthy webhook answers in less than a second: 5 seconds are enough',
  },
  {
    code: 'skippable',
    field: 'objectSelector',
    message: ({ document, webhook: { objectSelector } }) => {
      const left = objectSelector?.matchExpressions?.find(({ operator }) =>
        ['NotIn', 'DoesNotExist'].includes(operator),
      );
      return left && document.kind === 'ValidatingWebhookConfiguration'
        ? `whoever may set the label \`${left.key}\` on an object can skip the webhook`
        : undefined;
    },
    help: 'select by namespace, or by user in `matchConditions`',
  },
  {
    code: 'no-ca-bundle',
    field: 'clientConfig',
    message: ({ document, webhook: { clientConfig } }) => {
      const annotations = Object.keys(objectAt(document.object, 'metadata', 'annotations') ?? {});
      return clientConfig?.service && !clientConfig.caBundle && !annotations.some((key) => key.includes('/inject-'))
        ? 'the API server does not trust the certificate of a Service by itself'
        : undefined;
    },
    help: 'set `caBundle`, or let cert-manager do it: annotation `cert-manager.io/inject-ca-from`',
  },
  {
    code: 'trailing-slash',
    field: 'clientConfig',
    message: ({ webhook: { clientConfig } }) =>
      /[^/]\/$/.test(clientConfig?.service?.path ?? clientConfig?.url ?? '')
        ? 'the API server leaves out the last slash when it calls'
        : undefined,
    help: 'make the webhook answer without the slash',
  },
];

/** The hazards of all entries: each for itself, and the time-outs of those that are called one after the other. */
export function findHazards(entries: readonly WrittenEntry[]): readonly Diagnostic[] {
  return [
    ...entries.flatMap((entry) =>
      HAZARDS.flatMap(({ code, field, message, help }) => {
        const text = message(entry);
        return text === undefined ? [] : [diagnostic(entry, field, code, text, help)];
      }),
    ),
    ...addedTimeouts(entries.filter(({ document }) => document.kind === 'MutatingWebhookConfiguration')).map(overrun),
  ];
}

function overrun({ entry, seconds }: Overrun): Diagnostic {
  const message = `mutating webhooks are called one after the other: up to this one they can take ${seconds} seconds, and the API server gives up after ${REQUEST_SECONDS}, also with \`failurePolicy: Ignore\``;
  return diagnostic(entry, 'timeoutSeconds', 'timeouts-add-up', message, 'shorten the time-outs');
}

function diagnostic(
  { document, path, webhook }: WrittenEntry,
  field: keyof WrittenWebhook,
  code: string,
  message: string,
  help: string,
): Diagnostic {
  const place = webhook[field] === undefined ? path : [...path, field];
  return { severity: 'warning', code, message, help, field: fieldText([...path, field]), span: document.span(place) };
}

function failsClosed({ webhook: { failurePolicy = 'Fail' } }: WrittenEntry): boolean {
  return failurePolicy !== 'Ignore';
}

/** What a cluster needs to repair itself. */
const WORKLOADS = ['pods', 'deployments', 'daemonsets', 'replicasets', 'configmaps', 'secrets', 'services', 'leases'];
const NODE_WRITES = ['nodes', 'nodes/status', 'certificatesigningrequests'];

/** The first of these resources that the entry gets: written in a namespace by a node or by a part of the control plane. */
function firstSent({ webhook }: WrittenEntry, resources: readonly string[], namespace = ''): string | undefined {
  return resources.find((entry) => {
    const { resource, subresource: subResource } = splitResource(entry);
    const row = BUILTIN_RESOURCES.find((one) => one.resource === resource);
    return (
      row &&
      (['CREATE', 'UPDATE'] as const).some((operation) => {
        const { group, version, kind } = row;
        const object = { apiVersion: apiVersionOf(row), kind, metadata: { name: 'a', namespace } };
        return mayBeCalled(webhook, {
          uid: '',
          kind: { group, version, kind },
          resource: { group, version, resource: row.resource },
          subResource,
          name: 'a',
          namespace,
          operation,
          userInfo: namespace === '' || namespace === NODE_LEASES ? NODE : CONTROL_PLANE,
          object,
          oldObject: operation === 'CREATE' ? null : object,
        });
      })
    );
  });
}

/** Each node writes its lease in this namespace. */
const NODE_LEASES = 'kube-node-lease';
const NODE: UserInfo = { username: 'system:node:a', groups: ['system:nodes', 'system:authenticated'] };
const CONTROL_PLANE: UserInfo = {
  username: 'system:serviceaccount:kube-system:replicaset-controller',
  groups: ['system:serviceaccounts', 'system:serviceaccounts:kube-system', 'system:authenticated'],
};

function coversAll({ webhook: { rules = [], matchConditions = [] } }: WrittenEntry): boolean {
  const isWide = ({ apiGroups = [], resources = [] }: NamedRule): boolean =>
    apiGroups.includes('*') && resources.some((entry) => entry === '*' || entry === '*/*');
  return matchConditions.length === 0 && rules.some(isWide);
}
