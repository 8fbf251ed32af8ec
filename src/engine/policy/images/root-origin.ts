/**
 * Where the trusted root of an attestor comes from. The compiler keeps this inside the root's own JSON, whose unknown members every
 * version of the function ignores. So it needs no new format of bundles.
 */
import { type JsonObject, stringAt } from '#engine/values';
import type { CompiledAttestor } from '../compiled/format.ts';

/** The name of the root that ships with postern. A TrustedRoot of this name replaces it. */
export const DEFAULT_ROOT = 'sigstore';

export interface RootOrigin {
  /** The name of the TrustedRoot object. */
  readonly name: string;
  /** The day on which it was fetched, like 2026-12-02; empty if that is not recorded. */
  readonly fetched: string;
}

export function withRootOrigin(root: JsonObject, { name, fetched }: RootOrigin): JsonObject {
  return name === DEFAULT_ROOT && fetched === '' ? root : { ...root, postern: { name, fetched } };
}

export function withoutRootOrigin({ postern: _, ...root }: JsonObject): JsonObject {
  return root;
}

export function rootOriginOf({ trustedRoot }: Pick<CompiledAttestor, 'trustedRoot'>): RootOrigin {
  return {
    name: stringAt(trustedRoot, 'postern', 'name') || DEFAULT_ROOT,
    fetched: stringAt(trustedRoot, 'postern', 'fetched'),
  };
}
