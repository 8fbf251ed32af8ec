/**
 * Facts about the cluster that a decision can depend on: stored namespaces, params and other objects, access decisions, and signatures of images.
 *
 * The engine never fetches them. When facts are missing it returns `Needs`, and is called again with more facts.
 */
import type { LabelSelector, UserInfo } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import type { CompiledAttestor, CompiledLookup } from '../compiled/format.ts';

/** A value, that there is none, or the API server's error of reading it. */
export type Fact<T> =
  | { readonly kind: 'found'; readonly value: T }
  /** `doubt` is set if outdated facts lack a param, and says why it may exist by now. */
  | { readonly kind: 'absent'; readonly doubt?: string }
  | { readonly kind: 'error'; readonly message: string; readonly doubt?: string }
  /**
   * Nobody here can know it, and why. What depends on it cannot be decided. Two causes are no outage, and deny the request even where
   * the webhook fails open: a size limit, which users of the cluster can exceed on purpose, and a source whose certificate is not trusted.
   */
  | { readonly kind: 'unknown'; readonly message: string; readonly isExcessive?: true; readonly isUntrusted?: true };

export interface Facts {
  /** Stored namespaces by name. */
  readonly namespaces: ReadonlyMap<string, Fact<JsonObject>>;
  /** Called when the decision reads a namespace, so that a caller which preloads them learns that they were used. */
  readonly onNamespaceRead?: () => void;
  /** Param objects by the key of their `ParamNeed`: one object for a name, any number for a selector. */
  readonly params: ReadonlyMap<string, Fact<readonly JsonObject[]>>;
  /** Access decisions by the key of their `AccessNeed`; `absent` means NoOpinion. */
  readonly access: ReadonlyMap<string, Fact<AccessAnswer>>;
  /** Looked-up objects by the key of their `ObjectNeed`. */
  readonly objects?: ReadonlyMap<string, Fact<readonly JsonObject[]>>;
  /** Answers a look-up that `objects` lacks, for a source without I/O. That saves evaluating all policies again. */
  readonly findObjects?: (need: ObjectNeed) => Fact<readonly JsonObject[]> | undefined;
  /** What is known about an image; `undefined` when the fact is missing. */
  readonly images?: (need: ImageNeed) => ImageFact | undefined;
}

export const NO_FACTS: Facts = { namespaces: new Map(), params: new Map(), access: new Map() };

export interface AccessAnswer {
  readonly decision: 'Allow' | 'Deny' | 'NoOpinion';
  readonly reason?: string;
  /** The error of the authorizer. It has a decision too. */
  readonly error?: string;
}

/** The facts that are missing. No list has duplicates; at least one is not empty. */
export interface Needs {
  readonly kind: 'needs';
  readonly namespaces: readonly string[];
  readonly params: readonly ParamNeed[];
  readonly access: readonly AccessNeed[];
  readonly images?: readonly ImageNeed[];
  readonly objects?: readonly ObjectNeed[];
}

/** A look-up with the namespace and the name of one call. */
export interface ObjectNeed extends CompiledLookup {
  readonly key: string;
  /** A label selector as kubectl takes it. A source may ignore it, because the engine applies it too. */
  readonly labelSelector?: string;
  /** The source must answer with exactly the objects that pass this filter. */
  readonly where?: ValueFilter;
}

/** Passes the objects that have one of some values in a field. */
export interface ValueFilter {
  /** The steps to the field. `*` is every item of a list or map. */
  readonly path: readonly string[];
  /** Numbers and booleans are written as strings. */
  readonly values: readonly string[];
  /**
   * How values are compared. With `host`, a wildcard such as `*.example.com` on either side matches all names below it.
   * With `wildcards`, the first `*` or `?` on either side matches the whole rest of the other text.
   */
  readonly match: 'equal' | 'host' | 'wildcards';
}

/** A question about an image that is in the scope of the attestor. */
export interface ImageNeed {
  /** Equal for equal questions to one bundle. */
  readonly key: string;
  /** The image as the object spells it. It can be invalid. */
  readonly image: string;
  readonly attestor: CompiledAttestor;
  /** `attestation` asks whether there is one of `predicateType`. `attestations` asks for the statements of all such. */
  readonly asks: 'digest' | 'signature' | 'attestation' | 'attestations';
  /** Empty unless it asks for attestations. */
  readonly predicateType: string;
  /** A field of the predicate. With `attestations`, only those with the newest time in it are asked for. */
  readonly timeField?: string | undefined;
}

/** A registry that fails gives an answer too: an undecided binding would admit the image where the webhook fails open. */
export interface ImageAnswer {
  /** `sha256:<hex>`; empty when a tag could not be resolved. */
  readonly digest: string;
  /** Why the image is not verified. */
  readonly failure?: string;
  /** Set when the failure is an outage: no connection, a timeout, 429 or 5xx. */
  readonly isUnavailable?: boolean;
  /** The verified in-toto statements, as JSON. Set only when these are certainly all, so an empty list means that there are none. */
  readonly statements?: readonly string[];
  /** Why the statements that were found may not be all. */
  readonly gap?: string;
}

/** `unknown` says why no registry may be asked. Only commands and tests give it. */
export type ImageFact = ImageAnswer | { readonly unknown: string };

/** The param object with a name, or all that a selector matches; in one namespace unless the kind is cluster-scoped. */
export interface ParamNeed {
  /** The key of the answer in `Facts.params`. */
  readonly key: string;
  readonly apiVersion: string;
  readonly kind: string;
  /** The plural name of the resource. */
  readonly resource: string;
  /** Absent for cluster-scoped kinds. */
  readonly namespace?: string;
  /** Either `name` or `selector` is set. */
  readonly name?: string;
  readonly selector?: LabelSelector;
}

/** The question of a SubjectAccessReview. */
export interface AccessNeed {
  /** The key of the answer in `Facts.access`. */
  readonly key: string;
  readonly user: UserInfo;
  readonly verb: string;
  /** A URL path. Either `path` or `resource` is set. */
  readonly path?: string;
  readonly resource?: AccessResource;
}

export interface AccessResource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
  /** The selectors as they are in the expression, even if they are invalid. */
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

/** All kinds of facts that a policy set can need. */
export interface FactRequirements {
  /** Whether a policy selects by the labels of namespaces or reads `namespaceObject`. */
  readonly namespaces: boolean;
  readonly paramKinds: readonly {
    readonly apiVersion: string;
    readonly kind: string;
    readonly resource: string;
    readonly namespaced: boolean;
  }[];
  /** The names of the policies that use `authorizer`. */
  readonly access: readonly string[];
  readonly lookups?: readonly CompiledLookup[];
}
