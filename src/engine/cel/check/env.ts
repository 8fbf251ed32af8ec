/** The environment of an expression: the variables, functions and types that it can name. */
import type { Dialect } from '../dialect.ts';
import { type Library, overloadsIn } from '../library/library.ts';
import { OPERATORS } from '../library/operators.ts';
import {
  type CelType,
  DURATION,
  DYN,
  listType,
  mapType,
  opaqueType,
  optionalType,
  parseSignature,
  runtimeName,
  type Signature,
  TIMESTAMP,
  TYPE_NAMES,
} from '../values/types.ts';

export interface DeclaredOverload {
  readonly id: string;
  readonly signature: Signature;
}

/** The types with declared fields. */
export interface StructTypes {
  /** The type of that name, if a struct literal can build it. */
  find(name: string): CelType | undefined;
  /** The type of a field; `undefined` for an unknown field, `null` for a field that is declared without a type. */
  field(type: string, field: string): CelType | null | undefined;
}

export interface Env {
  readonly variables: ReadonlyMap<string, CelType>;
  readonly functions: ReadonlyMap<string, readonly DeclaredOverload[]>;
  /** Types whose names are values. */
  readonly typeNames: ReadonlyMap<string, CelType>;
  /** The functions that errors never suggest: see `Library.isUnlisted`. */
  readonly unlisted: ReadonlySet<string>;
  readonly structs: StructTypes;
  readonly dialect: Dialect;
}

export interface EnvOptions {
  readonly variables: Readonly<Record<string, CelType>> | ReadonlyMap<string, CelType>;
  readonly libraries: readonly Library[];
  readonly structs?: StructTypes;
  readonly dialect?: Dialect;
}

const NO_STRUCTS: StructTypes = { find: () => undefined, field: () => undefined };

export function createEnv(options: EnvOptions): Env {
  const { variables } = options;
  return {
    variables: variables instanceof Map ? variables : new Map(Object.entries(variables)),
    functions: declaredFunctions(options.libraries, options.dialect ?? {}),
    typeNames: declaredTypes(options.libraries, options.dialect ?? {}),
    unlisted: new Set(
      options.libraries.flatMap(({ isUnlisted, overloads }) => (isUnlisted ? overloads.map(({ name }) => name) : [])),
    ),
    structs: options.structs ?? NO_STRUCTS,
    dialect: options.dialect ?? {},
  };
}

function declaredFunctions(libraries: readonly Library[], dialect: Dialect): Map<string, DeclaredOverload[]> {
  const functions = new Map<string, DeclaredOverload[]>();
  const declare = (name: string, id: string, signature: string): void => {
    const overloads = functions.get(name) ?? [];
    overloads.push({ id, signature: parseSignature(signature) });
    functions.set(name, overloads);
  };
  for (const { name, overloads } of OPERATORS) for (const [id, signature] of overloads) declare(name, id, signature);
  for (const library of libraries) {
    for (const { name, id, signature } of overloadsIn(library, dialect)) declare(name, id, signature);
  }
  return functions;
}

const DYNAMIC_TYPES: readonly CelType[] = [listType(DYN), mapType(DYN, DYN), optionalType(DYN)];

function declaredTypes(libraries: readonly Library[], { dynamicTypeNames }: Dialect): Map<string, CelType> {
  // k8s: the short names are known here, and no program can be made of them
  const types = new Map([...TYPE_NAMES, ['timestamp', TIMESTAMP], ['duration', DURATION]]);
  if (dynamicTypeNames) for (const type of DYNAMIC_TYPES) types.set(runtimeName(type), type);
  for (const library of libraries) for (const name of library.typeNames ?? []) types.set(name, opaqueType(name));
  return types;
}
