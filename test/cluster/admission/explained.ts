/** The differences between native policies and postern that the manual explains. Each needs equal verdicts. */
import { isList, objectAt } from '#engine/values';
import type { Difference, Result } from './compare-native.ts';

/** By the words that begin the passage in docs/reference/cel.md. */
export const EXPLAINED: Readonly<Record<string, (difference: Difference) => boolean>> = {
  // of several bindings that deny, the response names one
  '**Order**': ({ policies, native, postern }) =>
    policies.length > 2 && withoutBinding(native) === withoutBinding(postern),
  // the API server itself finds several faults in an object
  '**Random order**': ({ native, postern }) =>
    native.status === postern.status &&
    faultsOf(native).length > 1 &&
    faultsOf(native).join() === faultsOf(postern).join(),
};

export function explanationOf(difference: Difference): string | undefined {
  return Object.keys(EXPLAINED).find((passage) => EXPLAINED[passage]?.(difference));
}

function withoutBinding(result: Result): string {
  return JSON.stringify(result).replace(/ with binding '[^']*'/g, '');
}

function faultsOf({ body }: Result): readonly string[] {
  const causes = objectAt(body, 'details')?.['causes'];
  return (isList(causes) ? causes : []).map((cause) => JSON.stringify(cause)).sort();
}
