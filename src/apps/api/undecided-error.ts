/** The library's error for a request that has no verdict. */
import { InputError } from '#engine/diagnostics';

export class UndecidedError extends Error {
  override readonly name = 'UndecidedError';

  static override [Symbol.hasInstance](value: unknown): boolean {
    // biome-ignore lint/complexity/noThisInStatic: a subclass inherits this method, and is then `this`.
    return isInstanceOf(this, value);
  }
}

/** Is `instanceof` as for any class, except that `UndecidedError` itself also has the errors of `undecidedByInput`. */
function isInstanceOf(errorClass: object, value: unknown): boolean {
  if (Function.prototype[Symbol.hasInstance].call(errorClass, value)) return true;
  return errorClass === UndecidedError && value instanceof Error && value.name === 'UndecidedError';
}

/** A request is undecided because of a fault in the sources. That is an `UndecidedError`, and an `InputError` too. */
export function undecidedByInput(message: string): Error {
  return Object.assign(new InputError(message), { name: 'UndecidedError' });
}
