/** The functions that postern has and no API server has. A policy that calls one runs only in the function. */

import type { Library } from '#engine/cel/runtime.ts';
import { images } from '../images/library.ts';
import { lookups } from '../lookups/library.ts';

export const extensionLibraries: readonly Library[] = [images, lookups].map((library) => ({
  ...library,
  isUnlisted: true,
}));

/** Whether a qualified name, such as `images.verify`, is one of them. */
export function isExtension(name: string): boolean {
  return extensionLibraries.some(({ overloads }) => overloads.some((one) => one.name === name));
}
