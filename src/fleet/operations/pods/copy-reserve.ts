/** The reserve of a local copy, as its ConfigMap holds it. A Pod that starts while the function is down uses it. */
import { type JsonObject, stringAt } from '#engine/values';
import { tokenDigest } from '../tokens.ts';

/** The reserve's key in the ConfigMap, and so the name of the file in the Pod. */
export const RESERVE_FILE = 'reserve.json';
/** The ConfigMap's annotation with `CopyReserve.stamp`. */
export const RESERVE_STAMP = 'postern/reserve';
/**
 * The limit for the reserve and the certificate together. A larger reserve is left out. It is far below the 1 MiB of a
 * ConfigMap for this reason: a client-side apply, which is Argo CD's default, repeats the ConfigMap in an annotation.
 * k8s: all annotations of an object together may have 256 KiB.
 */
export const MAX_RESERVE_BYTES: number = 240 * 1024;

export interface CopyReserve {
  /** A `Reserve` as JSON. Empty when there is none, or when it would be too large. */
  readonly text: string;
  /**
   * The result of `stampOf`. It lets a plan tell whether the reserve is current, without the signing key and without
   * reading the store.
   */
  readonly stamp: string;
}

/**
 * Computes a digest of a reserve's `text` and of `source`, which describes what the text was made for. `reserveOf` in
 * render/local-copy.ts compares it with the installed stamp, so with another formula each reserve is made again.
 */
export function stampOf(source: string, text: string): string {
  return tokenDigest(`${source}\n${text}`);
}

/** Reads the reserve and its stamp from a local copy's ConfigMap. Each is empty if it is absent. */
export function reserveIn(configMap: JsonObject): CopyReserve {
  return {
    text: stringAt(configMap, 'data', RESERVE_FILE),
    stamp: stringAt(configMap, 'metadata', 'annotations', RESERVE_STAMP),
  };
}
