/** The types of `import … from 'postern'` (docs/reference/interfaces.md). This file is shipped as it is, so it imports nothing. */

export interface CompileOptions {
  /** The minor version of Kubernetes that decides; `1.36` by default. */
  readonly kubernetes?: string;
  /** The view of one cluster, by its name and labels: `prod,env=prod`. By default every binding applies. */
  readonly cluster?: string;
  /** All labels of `cluster`; `{}` for none. A name without labels is an `InputError` if the sources select clusters by label. */
  readonly labels?: Readonly<Record<string, string>>;
}

export interface DecideOptions {
  /** Makes the request an UPDATE. */
  readonly oldObject?: object;
  readonly user?: { readonly username: string; readonly groups?: readonly string[] };
}

export interface Decision {
  readonly allowed: boolean;
  /** Why it is denied, in the API server's words. */
  readonly message: string | undefined;
  readonly warnings: readonly string[];
  /** The object with defaults and mutations; `undefined` when it is denied. */
  readonly object: Readonly<Record<string, unknown>> | undefined;
}

/** Both methods reject with `InputError` or `UndecidedError`. */
export interface Policies {
  /** The compiler's warnings. */
  readonly warnings: readonly string[];
  /** Decides one manifest: defaults, mutations, validations. A namespace that the sources lack is assumed to have no labels. */
  decide(manifest: object, options?: DecideOptions): Promise<Decision>;
  /** Answers one phase of an AdmissionReview, from JSON to JSON. A namespace that the sources lack is a missing fact. */
  review(body: string, phase: 'mutate' | 'validate'): Promise<string>;
}

export interface Webhook {
  /** All routes of the function. `env` is that of `@hono/node-server`, and gives the caller's address. */
  fetch(request: Request, env?: object): Promise<Response>;
  /** Writes the violations that are still in memory. Call it before the process ends. */
  flush(): Promise<void>;
}

/** Compiles YAML or JSON: one string, or strings by their file names. Throws `InputError` with each error and its place. */
export function compile(sources: string | Readonly<Record<string, string>>, options?: CompileOptions): Policies;

/**
 * The function without a listener, on Node only. `settings` are its environment variables (docs/reference/settings.md).
 * Rejects when one is wrong.
 */
export function createWebhook(settings: Readonly<Record<string, string | undefined>>): Promise<Webhook>;

/** Policies, a manifest, a review or an option cannot be used. */
export class InputError extends Error {}

/** There is no verdict: a fact is missing, or the request is past a limit. */
export class UndecidedError extends Error {}

/** The version of postern. */
export const version: string;
