/** Tests at run time whether arguments have the types of a signature. */
import { isObject } from '#engine/values';
import { mapEntries } from '../values/maps.ts';
import { typeName } from '../values/type-name.ts';
import { type CelType, parseSignature, runtimeName } from '../values/types.ts';
import { CelError, CelMap, Opaque, Optional, type Value } from '../values/values.ts';

export type SignatureGuard = (args: readonly Value[]) => boolean;

/**
 * The guard of a signature; the target is the first argument. Only the first element of a list or map is tested, as in
 * cel-go.
 */
export function signatureGuard(signature: string): { readonly arity: number; readonly fits: SignatureGuard } {
  const { params } = parseSignature(signature);
  const tests = params.map(typeTest);
  return { arity: params.length, fits: (args) => tests.every((test, index) => test(args[index] as Value)) };
}

type Test = (value: Value) => boolean;

function typeTest(type: CelType): Test {
  switch (type.kind) {
    case 'dyn':
    case 'any':
    case 'param':
      return () => true;
    case 'string':
      return (value) => typeof value === 'string';
    case 'list': {
      const element = typeTest(type.params[0] as CelType);
      return (value) =>
        Array.isArray(value) && (value.length === 0 || (!(value[0] instanceof CelError) && element(value[0] as Value)));
    }
    case 'map':
      return mapTest(typeTest(type.params[0] as CelType), typeTest(type.params[1] as CelType));
    case 'opaque':
      return opaqueTest(type);
    default: {
      const name = runtimeName(type);
      return (value) => typeName(value) === name;
    }
  }
}

function mapTest(key: Test, value: Test): Test {
  return (map) => {
    if (!(map instanceof CelMap) && !isObject(map)) return false;
    const first = mapEntries(map)[0];
    return first === undefined || (key(first[0]) && value(first[1]));
  };
}

function opaqueTest(type: CelType): Test {
  if (type.name !== 'optional_type') return (value) => value instanceof Opaque && value.typeName === type.name;
  const inner = typeTest(type.params[0] as CelType);
  return (value) => value instanceof Optional && (value.value === undefined || inner(value.value));
}
