/**
 * Reads the documents of another engine strictly. An unknown field or a wrong type is *refused*: `Unsupported` is
 * thrown with its place, and the import leaves out that rule or document. So nothing is translated with a part ignored.
 */

import type { Manifest } from '#compiler/manifest';
import type { FieldPath } from '#engine/kubernetes';
import { isList, isObject, type Json, type JsonObject, OutOfWork, own } from '#engine/values';

/** A part of the input that has no exact translation. The message says why. */
export class Unsupported extends Error {
  /** The place of the cause. The innermost `Input.within` sets it. */
  input: Input | undefined;
}

/** Gives up a translation by throwing `Unsupported`. The nearest `Input.within` adds the place. */
export function refuse(reason: string): never {
  throw new Unsupported(reason);
}

/**
 * A value in a document, with its path for messages. Absent and null values read as empty ones. A method that expects
 * another type throws `Unsupported`.
 */
export class Input {
  readonly manifest: Manifest;
  readonly path: FieldPath;
  readonly value: Json;

  constructor(manifest: Manifest, path: FieldPath = [], value: Json = manifest.object) {
    this.manifest = manifest;
    this.path = path;
    this.value = value;
  }

  get isGiven(): boolean {
    return this.value !== null;
  }

  /** Whether it is absent, an empty string, an empty list, or a map with only such values. */
  get isEmpty(): boolean {
    if (isObject(this.value)) return this.entries().every(([, field]) => field.isEmpty);
    return isList(this.value) ? this.value.length === 0 : (this.value ?? '') === '';
  }

  /** Returns the field at a path of keys, which may be absent. */
  at(key: string, ...more: readonly string[]): Input {
    const child = new Input(this.manifest, [...this.path, key], own(this.object(), key) ?? null);
    return more.reduce((parent, next) => parent.at(next), child);
  }

  /**
   * Returns the named fields. Any other field is refused, apart from the `ignored` ones, which have no effect on
   * admission.
   */
  fields<Name extends string>(names: readonly Name[], ignored: readonly string[] = []): Record<Name, Input> {
    const known = [...names, ...ignored];
    for (const [key, field] of this.entries()) if (!known.includes(key)) field.refuse(`unknown field \`${key}\``);
    return Object.fromEntries(names.map((name) => [name, this.at(name)])) as Record<Name, Input>;
  }

  object(): JsonObject {
    const value = this.value ?? {};
    return isObject(value) ? value : this.refuse('expected a map');
  }

  entries(): readonly (readonly [string, Input])[] {
    return Object.keys(this.object()).map((key) => [key, this.at(key)]);
  }

  items(): readonly Input[] {
    const value = this.value ?? [];
    if (!isList(value)) this.refuse('expected a list');
    return value.map((item, index) => new Input(this.manifest, [...this.path, index], item));
  }

  string(): string {
    const value = this.value ?? '';
    return typeof value === 'string' ? value : this.refuse('expected a string');
  }

  strings(): readonly string[] {
    return this.items().map((item) => item.string());
  }

  boolean(fallback: boolean): boolean {
    const value = this.value ?? fallback;
    return typeof value === 'boolean' ? value : this.refuse('expected true or false');
  }

  /** Returns the choice that the value equals, in any letter case. `fallback` stands for an empty value. */
  choice<Choice extends string>(choices: readonly Choice[], fallback?: Choice): Choice {
    const given = (this.string() || fallback)?.toLowerCase();
    return (
      choices.find((choice) => choice.toLowerCase() === given) ?? this.refuse(`expected one of ${choices.join(', ')}`)
    );
  }

  refuse(reason: string): never {
    return this.within(() => refuse(reason));
  }

  /** Runs `translate`, and makes this value the place of a refusal that has none yet. */
  within<Result>(translate: () => Result): Result {
    try {
      return translate();
    } catch (error) {
      if (error instanceof Unsupported) error.input ??= this;
      throw error;
    }
  }
}

/** Returns the result of `translate`, or what `fallback` makes of its refusal. */
export function attempt<Result>(translate: () => Result, fallback: (refusal: Unsupported) => Result): Result {
  try {
    return translate();
  } catch (error) {
    if (error instanceof Unsupported) return fallback(error);
    // One document that exhausts the stack, or computes a huge constant, must not end the import of the others.
    if (error instanceof RangeError || error instanceof OutOfWork)
      return fallback(new Unsupported(`it is too large to translate: ${error.message}`));
    throw error;
  }
}

/** Records a way in which the imported policy differs from the original, for the report. */
export type NoteDifference = (text: string) => void;
