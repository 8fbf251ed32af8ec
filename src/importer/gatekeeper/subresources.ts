/**
 * Maps the kinds of a constraint to subresources. Gatekeeper matches by the kind of the object that a request sends,
 * and a native policy by the resource. So a constraint on `PodExecOptions` must match `pods/exec`.
 */

import type { KindSelector } from '../kinds.ts';

interface Subresource {
  /** The API group of the object that is sent, which can differ from that of the resource. */
  readonly group: string;
  readonly kind: string;
  readonly subresource: string;
  readonly operation: string;
  /** The groups and kinds of the resources that have it. */
  readonly parents: readonly (readonly [group: string, kind: string])[];
}

const POD = [['', 'Pod']] as const;

/** The subresources that the webhook of Gatekeeper's chart lists. */
export const SUBRESOURCES: readonly Subresource[] = [
  { group: '', kind: 'PodExecOptions', subresource: 'exec', operation: 'CONNECT', parents: POD },
  { group: '', kind: 'PodAttachOptions', subresource: 'attach', operation: 'CONNECT', parents: POD },
  { group: '', kind: 'PodPortForwardOptions', subresource: 'portforward', operation: 'CONNECT', parents: POD },
  { group: '', kind: 'PodProxyOptions', subresource: 'proxy', operation: 'CONNECT', parents: POD },
  { group: '', kind: 'Pod', subresource: 'resize', operation: 'UPDATE', parents: POD },
  { group: '', kind: 'Service', subresource: 'status', operation: 'UPDATE', parents: [['', 'Service']] },
  { group: '', kind: 'Binding', subresource: 'binding', operation: 'CREATE', parents: POD },
  { group: '', kind: 'ServiceProxyOptions', subresource: 'proxy', operation: 'CONNECT', parents: [['', 'Service']] },
  { group: '', kind: 'NodeProxyOptions', subresource: 'proxy', operation: 'CONNECT', parents: [['', 'Node']] },
  { group: 'policy', kind: 'Eviction', subresource: 'eviction', operation: 'CREATE', parents: POD },
  {
    group: 'autoscaling',
    kind: 'Scale',
    subresource: 'scale',
    operation: 'UPDATE',
    parents: [
      ['apps', 'Deployment'],
      ['apps', 'ReplicaSet'],
      ['apps', 'StatefulSet'],
      ['', 'ReplicationController'],
    ],
  },
];

/**
 * The kinds that a subresource sends although it changes only one of their fields. Each has a pattern that finds that
 * field in a template's code.
 */
const FIELD_UPDATES: Readonly<Record<string, RegExp>> = { Pod: /\bresources\b/, Service: /\bstatus\b/ };

function rowFor(selector: KindSelector): Subresource | undefined {
  return SUBRESOURCES.find(({ group, kind }) => kind === selector.kind && [group, '*'].includes(selector.group));
}

/** Replaces a selector with those of the subresources that send its kind. Any other is returned as it is. */
export function withSubresources(selector: KindSelector): readonly KindSelector[] {
  const row = rowFor(selector);
  if (!row || Object.hasOwn(FIELD_UPDATES, row.kind)) return [selector];
  const sending = row.parents.map(([group, kind]) => ({ group, version: '*', kind, subresource: row.subresource }));
  // A Binding is also a resource of its own.
  return row.kind === 'Binding' ? [selector, ...sending] : sending;
}

/** Adds `pods/resize` or `services/status` if the template's `code` names the field that it changes. */
export function withFieldUpdates(selector: KindSelector, code: string): readonly KindSelector[] {
  const row = selector.subresource === '' ? rowFor(selector) : undefined;
  const isRead = row && FIELD_UPDATES[row.kind]?.test(code);
  return isRead ? [selector, { ...selector, subresource: row.subresource }] : [selector];
}
