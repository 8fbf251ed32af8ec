/** What registries say about images, as one review reads it. */
import { CelError, Opaque } from '#engine/cel/runtime.ts';
import { OutOfWork, type Work } from '#engine/values';
import type { CompiledAttestor } from '../compiled/format.ts';
import type { Facts, ImageAnswer, ImageNeed } from '../facts/facts.ts';
import { CannotDecide, NeedsFact } from '../facts/needs.ts';
import { coversImage } from './scope.ts';

/** A request that asks about more different images is denied. */
const MAX_IMAGES = 64;

/** The result of a call whose fact is missing. Loops go on after an error, so one evaluation finds all images that it needs. */
const PENDING = new CelError('the registry was not asked');

const WARNING_PREFIX = 'postern: image ';

/** Whether a warning of a verdict is one of `ImageFacts`, and so belongs to no decision of a policy. */
export function isImageWarning(warning: string): boolean {
  return warning.startsWith(WARNING_PREFIX);
}

/** A command or a test needs an answer of a registry that it may not call. */
export class UnaskedRegistry extends CannotDecide {}

export class ImageFacts extends Opaque {
  override readonly typeName = 'postern.Images';
  /** One for each image about which a policy went on without an answer of its registry. */
  readonly warnings: Set<string> = new Set();
  readonly #attestors: readonly CompiledAttestor[];
  readonly #facts: Facts['images'];
  readonly #scopes = new Map<string, readonly CompiledAttestor[]>();
  readonly #asked = new Set<string>();
  readonly #missing: ImageNeed[] = [];

  constructor(attestors: readonly CompiledAttestor[], facts: Facts['images']) {
    super();
    this.#attestors = attestors;
    this.#facts = facts;
  }

  /** `problem` continues the sentence "image <reference> …". */
  warn(image: string, problem: string): void {
    this.warnings.add(`${WARNING_PREFIX}${image} ${problem}`);
  }

  /** The attestor of this name, or the first of any name, if the image is in its scope. */
  attestorFor(image: string, name: string | undefined, work: Work): CompiledAttestor | undefined {
    const found = this.#scopes.get(image) ?? this.#attestors.filter((one) => coversImage(one, image, work));
    this.#scopes.set(image, found);
    return found.find((one) => name === undefined || one.name === name);
  }

  /** Answers a question about an image. Throws `UnaskedRegistry`, and `OutOfWork` for too many images. */
  read(
    image: string,
    attestor: CompiledAttestor,
    asks: ImageNeed['asks'],
    predicateType = '',
    timeField?: string,
  ): ImageAnswer | CelError {
    if (this.#asked.add(image).size > MAX_IMAGES) {
      this.#missing.length = 0;
      throw new OutOfWork(`the request has more than ${MAX_IMAGES} images to verify`);
    }
    const key = JSON.stringify([attestor.name, asks, image, predicateType, timeField]);
    const need = { key, image, attestor, asks, predicateType, timeField };
    const fact = this.#facts?.(need);
    if (fact && 'unknown' in fact) throw new UnaskedRegistry(fact.unknown);
    if (!fact) this.#missing.push(need);
    return fact ?? PENDING;
  }

  /** INVARIANT: this follows every evaluation, so that no result depends on `PENDING`. */
  throwIfMissing(): void {
    if (this.#missing.length === 0) return;
    const needs = new Map(this.#missing.splice(0).map((need) => [need.key, { kind: 'image', need } as const]));
    if (needs.size > MAX_NEEDS) throw new OutOfWork(`the policies ask more than ${MAX_NEEDS} questions about images`);
    throw new NeedsFact(...needs.values());
  }
}

/** A predicate type can come from the object, so the number of images does not bound this. */
const MAX_NEEDS = 1_024;
