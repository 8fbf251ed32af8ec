/** Which images an attestor is for. */
import { compileRegexp } from '#engine/cel/runtime.ts';
import { unbounded, type Work } from '#engine/values';
import type { CompiledAttestor, CompiledPolicies } from '../compiled/format.ts';
import { imagePattern, splitHost } from './reference.ts';

/** `images.inScope(ref, name)` is `ref.matches(<this pattern>)`. Without a name it is for all attestors. */
export function scopePattern({ attestors = [] }: Pick<CompiledPolicies, 'attestors'>, name?: string): string {
  return imagePattern(attestors.flatMap((one) => (name === undefined || one.name === name ? one.images : [])));
}

const patterns = new WeakMap<CompiledAttestor, ReturnType<typeof compileRegexp>>();

export function coversImage(attestor: CompiledAttestor, image: string, work: Work): boolean {
  const pattern = patterns.get(attestor) ?? compileRegexp(imagePattern(attestor.images), unbounded());
  patterns.set(attestor, pattern);
  // INVARIANT: the compiler takes only globs whose pattern compiles.
  return 'error' in pattern || pattern.test(image, work);
}

/** The hosts of an attestor's images and signatures. */
export function registriesOf({ images, signatureRepository = '' }: CompiledAttestor): readonly string[] {
  return [...new Set([...images, signatureRepository].filter(Boolean).map((name) => splitHost(name).host))];
}
