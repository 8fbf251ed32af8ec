/** Compares the request of a test with those that an API server sends. */
import { findSubresourceOperation } from '#compiler/compile';
import type { AdmissionRequest, Operation } from '#engine/kubernetes';
import { editAt, isObject, type JsonObject, stringAt } from '#engine/values';

export interface RequestFault {
  /** What a cluster sends, and what to write. */
  readonly message: string;
  /** The fields of the request as a cluster would send them. */
  readonly corrected: Partial<AdmissionRequest>;
  /** The test only leaves out something that few policies read. */
  readonly isOmission?: boolean;
}

/** `isNamespaced` is `undefined` if the kind of the request is not known. */
type Check = (request: AdmissionRequest, isNamespaced: boolean | undefined) => RequestFault | undefined;

/** What the request of each operation has, as seen in kube-apiserver 1.34. */
const SHAPES: Readonly<Record<Operation, { readonly objects: readonly string[]; readonly options?: string }>> = {
  CREATE: { objects: ['object'], options: 'CreateOptions' },
  UPDATE: { objects: ['object', 'oldObject'], options: 'UpdateOptions' },
  DELETE: { objects: ['oldObject'], options: 'DeleteOptions' },
  CONNECT: { objects: ['object'] },
};

/** Lists the faults of a request. Each is found in the request as those before it have corrected it. */
export function findRequestFaults(
  written: AdmissionRequest,
  isNamespaced: boolean | undefined,
): readonly RequestFault[] {
  const faults: RequestFault[] = [];
  let request = written;

  for (const check of [checkOperation, checkObjects, checkName, checkNamespace, checkOptions]) {
    const fault = check(request, isNamespaced);
    if (!fault) continue;

    faults.push(fault);
    request = { ...request, ...fault.corrected };
  }
  return faults;
}

const checkOperation: Check = ({ operation, subResource = '' }) => {
  if (subResource === '' && operation === 'CONNECT')
    return { message: 'only a subresource gets CONNECT, so add one, such as `subResource: exec`', corrected: {} };

  const only = findSubresourceOperation(subResource);
  if (only === undefined || only === operation) return undefined;
  return {
    message: `\`${subResource}\` only gets ${only}, not ${operation}, so write \`operation: ${only}\``,
    corrected: { operation: only, options: optionsFor(only) },
  };
};

const checkObjects: Check = ({ operation, object, oldObject }) => {
  const { objects } = SHAPES[operation];
  const given = [...(object ? ['object'] : []), ...(oldObject ? ['oldObject'] : [])];
  if (given.join() === objects.join()) return undefined;

  const names = objects.map((name) => `\`${name}\``).join(' and ');
  const advice =
    given.length === 1 && objects.length === 1
      ? `write ${names} in place of \`${given[0]}\``
      : `give ${objects.length === 1 ? 'only that' : 'both'}`;
  return {
    message: `${operation} has ${objects.length === 1 ? 'only ' : ''}${names}, so ${advice}`,
    corrected: {
      object: objects.includes('object') ? (object ?? oldObject ?? null) : null,
      oldObject: objects.includes('oldObject') ? (oldObject ?? object ?? null) : null,
    },
  };
};

const checkName: Check = ({ operation, subResource = '', name = '', object, oldObject }) => {
  const [newName = '', oldName = ''] = [object, oldObject].map((one) => stringAt(one, 'metadata', 'name'));
  if (object && oldObject && newName !== oldName)
    return {
      message: 'an update cannot change the name, so give both objects the same `metadata.name`',
      corrected: { name: oldName, object: withMetadata(object, { name: oldName }) },
    };

  const ofObject = newName || oldName;
  // A new object can have `generateName` instead.
  if (name === '' && ofObject === '' && (operation !== 'CREATE' || subResource !== ''))
    return { message: `${operation} is for an object that has a name, so give it \`metadata.name\``, corrected: {} };

  // The deletion of a collection has no name.
  if (ofObject === '' || name === ofObject || (name === '' && operation === 'DELETE')) return undefined;
  return {
    message: `the request has the name of its object, so write \`name: ${ofObject}\``,
    corrected: { name: ofObject },
    isOmission: name === '',
  };
};

const checkNamespace: Check = ({ namespace = '', resource, object, oldObject }, isNamespaced) => {
  const subject = object ?? oldObject;
  if (resource.group === '' && resource.resource === 'namespaces') {
    const own = stringAt(subject, 'metadata', 'name');
    if (namespace === own || own === '') return undefined;
    const message = `the request for a Namespace has its name as the namespace, so write \`namespace: ${own}\``;
    return { message, corrected: { namespace: own }, isOmission: namespace === '' };
  }

  if (isNamespaced === false && namespace !== '')
    return {
      message: `${resource.resource} are cluster-scoped, so remove \`namespace\``,
      corrected: { namespace: '' },
    };
  if (!isNamespaced) return undefined;

  const stated = [object, oldObject].map((one) => stringAt(one, 'metadata', 'namespace')).filter(Boolean);
  const [own = namespace || 'default'] = stated;
  if (namespace === own && stated.every((other) => other === own)) return undefined;
  return {
    message: `the request and its objects have one namespace, so write \`namespace: ${own}\` in each`,
    corrected: { namespace: own },
  };
};

const checkOptions: Check = ({ operation, options }) => {
  const expected = SHAPES[operation].options;
  if (expected === undefined)
    return isObject(options)
      ? { message: `${operation} has its options in \`object\`, so remove \`options\``, corrected: { options: null } }
      : undefined;

  const kind = stringAt(options, 'kind');
  if (kind === expected) return undefined;
  return {
    message: `${operation} has ${expected}, so write \`kind: ${expected}\` in \`options\``,
    corrected: { options: { ...(isObject(options) && options), ...optionsFor(operation) } },
    isOmission: kind === '',
  };
};

function optionsFor(operation: Operation): JsonObject | null {
  const kind = SHAPES[operation].options;
  return kind ? { apiVersion: 'meta.k8s.io/v1', kind } : null;
}

function withMetadata(object: JsonObject, fields: JsonObject): JsonObject {
  return editAt(object, ['metadata'], (metadata) => ({ ...metadata, ...fields }));
}
