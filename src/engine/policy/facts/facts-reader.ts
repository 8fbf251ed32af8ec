/** Reads facts during a decision. A missing fact is thrown as `NeedsFact`, an unknown one as `CannotDecide`. */
import { notFound, type Status } from '#engine/kubernetes';
import { type JsonObject, OutOfWork } from '#engine/values';
import type { Fact, Facts, ParamNeed } from './facts.ts';
import { CannotDecide, NeedsFact, UntrustedSource } from './needs.ts';

/** The API server's error. It has a status when it would be the status of the request. */
export interface ApiError {
  readonly message: string;
  readonly status?: Status;
}

export type FactRead<T> = { readonly value: T; readonly error?: undefined } | { readonly error: ApiError };

export interface FactsReader {
  namespace(name: string): FactRead<JsonObject>;
  /** Like `namespace`, but `undefined` when the fact is missing or unknown. */
  knownNamespace(name: string): FactRead<JsonObject> | undefined;
  /** `doubt` is that of the `Fact`. */
  params(need: ParamNeed): FactRead<readonly JsonObject[]> & { readonly doubt?: string | undefined };
}

export function factsReader(facts: Facts): FactsReader {
  return {
    namespace: (name) => {
      const fact = facts.namespaces.get(name);
      if (!fact) throw new NeedsFact({ kind: 'namespace', name });
      facts.onNamespaceRead?.();
      return namespaceRead(name, requireKnown(fact));
    },
    knownNamespace: (name) => {
      const fact = facts.namespaces.get(name);
      return fact && fact.kind !== 'unknown' ? namespaceRead(name, fact) : undefined;
    },
    params: (need) => {
      const fact = facts.params.get(need.key);
      if (!fact) throw new NeedsFact({ kind: 'params', need });
      const read = requireKnown(fact);
      if (read.kind === 'found') return { value: read.value };
      const { doubt } = read;
      return read.kind === 'absent' ? { value: [], doubt } : { error: { message: read.message }, doubt };
    },
  };
}

export type KnownFact<T> = Exclude<Fact<T>, { readonly kind: 'unknown' }>;

/** The fact. When it is unknown, throws `CannotDecide`, or `OutOfWork` if the cause is a size limit. */
export function requireKnown<T>(fact: Fact<T>): KnownFact<T> {
  if (fact.kind !== 'unknown') return fact;
  if (fact.isExcessive) throw new OutOfWork(fact.message);
  throw fact.isUntrusted ? new UntrustedSource(fact.message) : new CannotDecide(fact.message);
}

function namespaceRead(name: string, fact: KnownFact<JsonObject>): FactRead<JsonObject> {
  if (fact.kind === 'found') return { value: fact.value };
  if (fact.kind === 'error') return { error: { message: fact.message } };
  const status = notFound({ group: '', resource: 'namespaces' }, name);
  return { error: { message: status.message ?? '', status } };
}
