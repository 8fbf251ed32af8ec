/** The types of `import … from 'postern'` (docs/guides/library.md). This file is shipped as it is, so it imports nothing. */

export interface CompileOptions {
  /** The minor version of Kubernetes that decides; `1.36` by default. */
  readonly kubernetes?: string;
  /** The view of one cluster, by its name and labels: `prod,env=prod`. By default every binding applies. */
  readonly cluster?: string;
  /** All labels of `cluster`; `{}` for none. A name without labels is an `InputError` if the sources select clusters by label. */
  readonly labels?: Readonly<Record<string, string>>;
}

export interface DecideOptions {
  /** `DELETE` asks whether the manifest's object may be deleted. By default a CREATE, or with `oldObject` an UPDATE. */
  readonly operation?: 'CREATE' | 'UPDATE' | 'DELETE';
  /** Makes the request an UPDATE. As in the API server, that keeps the old status, unless you set `subResource`. */
  readonly oldObject?: object;
  /** Sends the update to the `status` subresource. It needs `oldObject`. */
  readonly subResource?: 'status';
  /** Who sends the request. Without `groups`, the user gets those of `kubectl --as`, such as `system:authenticated`. */
  readonly user?: { readonly username: string; readonly groups?: readonly string[] };
}

/** Options from a program's own data, whose `operation` is a word such as `update` or `apply`. It must fit the request. */
// biome-ignore lint/suspicious/noExplicitAny: with `unknown`, a wrapper of `decide` could not pass its options on as `DecideOptions`
export type OwnOperation = Omit<DecideOptions, 'operation'> & { readonly operation?: any };

export interface Decision {
  readonly allowed: boolean;
  /** Why it is denied, in the API server's words. */
  readonly message: string | undefined;
  readonly warnings: readonly string[];
  /** The object with defaults and mutations; `undefined` when it is denied. */
  readonly object: Readonly<Record<string, unknown>> | undefined;
  /** The manifest with the API server's defaults, before any mutation. It is absent only for a deletion. */
  readonly defaulted?: Readonly<Record<string, unknown>>;
  /** What the mutations change in `defaulted`. It is empty when the manifest is denied. */
  readonly patch: readonly PatchOperation[];
}

/** One step of a JSON Patch (RFC 6902). */
export type PatchOperation =
  | { readonly op: 'add' | 'replace'; readonly path: string; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: string };

/** The API server first calls the mutating webhooks, and then the validating ones with the patched object. */
export type Phase = 'mutate' | 'validate';

/** `admission.k8s.io/v1`. The API server sends one with a `request`, and gets one with a `response`. */
export interface AdmissionReview {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request?: AdmissionRequest;
  readonly response?: AdmissionResponse;
}

export interface AdmissionRequest {
  readonly uid: string;
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly subResource?: string;
  /** These three say what the client sent, before the API server converted it. */
  readonly requestKind?: AdmissionRequest['kind'];
  readonly requestResource?: AdmissionRequest['resource'];
  readonly requestSubResource?: string;
  readonly name?: string;
  readonly namespace?: string;
  readonly userInfo: {
    readonly username?: string;
    readonly uid?: string;
    readonly groups?: readonly string[];
    readonly extra?: Readonly<Record<string, readonly string[]>>;
  };
  readonly object?: object | null;
  readonly oldObject?: object | null;
  readonly dryRun?: boolean;
  readonly options?: object | null;
}

export interface AdmissionResponse {
  readonly uid: string;
  readonly allowed: boolean;
  /** Why the request is denied. */
  readonly status?: { readonly code?: number; readonly reason?: string; readonly message?: string };
  /** A JSON Patch in base64. */
  readonly patch?: string;
  readonly patchType?: 'JSONPatch';
  readonly warnings?: readonly string[];
  readonly auditAnnotations?: Readonly<Record<string, string>>;
}

/** Text for text or its bytes, and an object for an object. A body of the type `any` gets an `any`. */
export type Answer<Body> = unknown extends Body
  ? Body
  : Body extends string | Uint8Array
    ? string
    : AdmissionReview & { readonly response: AdmissionResponse };

/** Compiled policies that decide requests. Both methods reject with `InputError` or `UndecidedError`. */
export interface Policies {
  readonly warnings: readonly string[];
  /** Decides one manifest, with a program's own word for the operation. */
  decide(manifest: object, options: OwnOperation): Promise<Decision>;
  /**
   * Decides one manifest: defaults, mutations, validations. Throws `UndecidedError` if the verdict or the patch
   * depends on a namespace, a param or other objects that the sources lack. If only a warning does, `warnings` says so.
   *
   * @example
   * ```ts
   * import type { Policies } from 'postern';
   *
   * async function mayCreate(policies: Policies, manifest: object): Promise<boolean> {
   *   const { allowed, message } = await policies.decide(manifest, { user: { username: 'ci' } });
   *   if (!allowed) console.error(message);
   *   return allowed;
   * }
   * ```
   */
  decide(manifest: object, options?: DecideOptions): Promise<Decision>;
  /**
   * Answers one phase of an AdmissionReview, which is JSON text or parsed. Only text keeps integers above 2^53 exact.
   * A namespace that the sources lack is a missing fact.
   *
   * @example
   * ```ts
   * import type { Policies } from 'postern';
   *
   * async function validate(policies: Policies, request: Request): Promise<Response> {
   *   const answer = await policies.review(await request.text(), 'validate');
   *   return new Response(answer, { headers: { 'content-type': 'application/json' } });
   * }
   * ```
   */
  review<Body extends string | Uint8Array | AdmissionReview>(body: Body, phase: Phase): Promise<Answer<Body>>;
}

export interface Webhook {
  /**
   * All routes of the function. On Node, `env` is that of Hono's adapter for Node or Lambda, and gives the caller's
   * address and connection. A Worker must pass its `context`. Hono's `mount` passes both.
   */
  fetch(request: Request, env?: object, context?: { waitUntil(work: Promise<unknown>): void }): Promise<Response>;
  /** Writes the violations that are still in memory. Call it before the process ends. */
  flush(): Promise<void>;
}

/**
 * Compiles YAML or JSON: one string, or strings by their file names. Throws `InputError` with each error and its place.
 *
 * @example
 * ```ts
 * import { readFileSync } from 'node:fs';
 * import { compile } from 'postern';
 *
 * const policies = compile(readFileSync('policies/no-host-network.yaml', 'utf8'), { kubernetes: '1.34' });
 * console.log(policies.warnings);
 * ```
 */
export function compile(sources: string | Readonly<Record<string, string>>, options?: CompileOptions): Policies;

/**
 * Creates the function without a listener. `settings` are its environment variables (docs/reference/settings.md). On
 * Cloudflare, pass the Worker's `env`, with the R2 bucket bound as `BUNDLES`. Rejects when a setting is wrong.
 *
 * @example
 * ```ts
 * import { Hono } from 'hono';
 * import { mount } from 'hono/mount';
 * import { createWebhook } from 'postern';
 *
 * const webhook = await createWebhook(process.env); // POSTERN_STORE and POSTERN_PUBLIC_KEYS
 * export const app = new Hono().all('/admission/*', mount(webhook.fetch));
 * ```
 */
export function createWebhook(settings: object): Promise<Webhook>;

/**
 * Policies, a manifest, a review or an option cannot be used.
 *
 * @example
 * ```ts
 * import { compile, InputError } from 'postern';
 *
 * try {
 *   compile('kind: [');
 * } catch (error) {
 *   if (!(error instanceof InputError)) throw error;
 *   console.error(error.message);
 * }
 * ```
 */
export class InputError extends Error {}

/**
 * The policies could not decide the request, because a fact is missing or the request exceeds a limit.
 *
 * @example
 * ```ts
 * import { type Policies, UndecidedError } from 'postern';
 *
 * async function verdictOn(policies: Policies, manifest: object): Promise<string> {
 *   try {
 *     return (await policies.decide(manifest)).allowed ? 'allowed' : 'denied';
 *   } catch (error) {
 *     if (error instanceof UndecidedError) return 'not checked';
 *     throw error;
 *   }
 * }
 * ```
 */
export class UndecidedError extends Error {}

export const version: string;
