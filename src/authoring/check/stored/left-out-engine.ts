/**
 * The engine for the objects of an inventory. A binding is undecided exactly if one of its expressions reads a
 * placeholder (see left-out.ts).
 *
 * The text of a policy does not show that: Pod Security goes through all annotations, but reads only the values of
 * AppArmor's. So each placeholder becomes a getter, which throws while an expression runs. At other times the engine
 * can copy and compare it like any value.
 */
import { InputError } from '#engine/diagnostics';
import { admit, CannotDecide, type CompiledPolicies, loadPolicies } from '#engine/policy';
import { isList, isObject } from '#engine/values';
import type { Engine } from '#runtime/admission';
import { isLeftOut } from './left-out.ts';

/** An expression has read a value that the inventory leaves out. */
export class LeftOutValue extends CannotDecide {}

/**
 * Called when an expression reads a placeholder. Returns the value to use instead, or throws. `field` has the last two
 * keys of the placeholder's path, such as `env.value`.
 */
type OnRead = (placeholder: unknown, field: string) => unknown;

/** Set while an expression runs. */
let activeOnRead: OnRead | undefined;
const withGetters = new WeakSet<object>();

/** The default `OnRead`: makes the binding undecided, and says which field to add to `inventoryFields`. */
export function refuseRead(_placeholder: unknown, field: string): never {
  throw new LeftOutValue(
    `it reads a value that the inventory leaves out: add \`${field}\` to the cluster's \`inventoryFields\``,
  );
}

/**
 * Loads an engine that calls `onRead` whenever an expression reads a placeholder. By default that makes the binding
 * undecided. Throws `InputError` if the policies cannot be loaded.
 */
export function leftOutEngine(compiled: CompiledPolicies, onRead: OnRead = refuseRead): Engine {
  const set = loadPolicies(compiled, {
    // The engine calls this around each expression. `slots` are its inputs, such as `object` and `params`.
    around(slots, evaluate) {
      // An expression can read a variable, which runs another one.
      const outer = activeOnRead;
      for (const slot of slots) installGetters(slot, []);
      activeOnRead = onRead;
      try {
        return evaluate();
      } finally {
        activeOnRead = outer;
      }
    },
  });
  if ('error' in set) throw new InputError(set.error);
  return { admit: (phase, request, facts, work) => admit(set, phase, request, facts, work) };
}

/**
 * Replaces each placeholder in `data` with a getter. It changes the objects in place, because the engine recognises the
 * request's lists and maps by their identity. `lastKeys` has the last two keys of the path to `data`.
 */
function installGetters(data: unknown, lastKeys: readonly string[]): void {
  if (!(isList(data) || isObject(data)) || withGetters.has(data)) return;
  withGetters.add(data);
  for (const [key, value] of Object.entries(data)) {
    const keys = isList(data) ? lastKeys : [...lastKeys.slice(-1), key];
    if (!isLeftOut(value)) installGetters(value, keys);
    else Object.defineProperty(data, key, { get: () => (activeOnRead ? activeOnRead(value, keys.join('.')) : value) });
  }
}
