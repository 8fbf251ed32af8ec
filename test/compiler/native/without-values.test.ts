import { expect, it } from 'vitest';
import { containersWithoutValues } from '#compiler/native/without-values.ts';
import { NEWEST_VERSION } from '#engine/kubernetes';
import { builtinNative } from '#engine/kubernetes/types/builtin-types.ts';
import { linkNative, nativeStruct } from '#engine/kubernetes/types/go-types.ts';

const POD = nativeStruct(linkNative(builtinNative(NEWEST_VERSION)), { apiVersion: 'v1', kind: 'Pod' });
const CEL = containersWithoutValues([
  { lists: ['capabilities', 'hostPorts'], holds: 'true', coversContainer: 'true', namesContainers: false },
]);

function fieldsAt(path) {
  const struct = path.split('.').reduce((parent, name) => {
    const { type } = parent.fields.get(name);
    return type.item ?? type;
  }, POD);
  return [...struct.fields.keys()];
}

it.each([
  ['spec.containers', 'c', []],
  ['spec.ephemeralContainers', 'c', []],
  ['spec.containers.securityContext', 'securityContext', []],
  ['spec.containers.securityContext.capabilities', 'capabilities', ['add']],
  ['spec.containers.ports', 'port', ['hostPort']],
])(
  'the copy of %s loses what an exception allows, and no field that a new Kubernetes version adds',
  (path, holder, lost) => {
    const fields = fieldsAt(path);

    expect(fields.filter((field) => !CEL.includes(`?'${field}': ${holder}.?${field}`))).toEqual(lost);
  },
);
