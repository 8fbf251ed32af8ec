/**
 * Collects each policy's *class*: the severity, category and link for help that OpenReports show beside its name
 * (open-reports.ts). It has no effect on a verdict.
 */
import { classesIn } from '#compiler/compile';
import type { JudgePolicies } from '../judge/judge.ts';

interface PolicyClass {
  readonly severity?: string | undefined;
  readonly category?: string | undefined;
  /** The page for users whom the policy denies. */
  readonly helpUrl?: string | undefined;
}

/** The class of each policy, by its name. */
export type PolicyClasses = ReadonlyMap<string, PolicyClass>;

/**
 * Returns each policy's severity, category and URL for help. The annotations of its manifest win over what its bundle
 * says.
 */
export function policyClasses({ compiled, objects = [] }: JudgePolicies): PolicyClasses {
  const annotated = classesIn(objects);
  const classes = new Map<string, PolicyClass>(annotated);
  for (const { name, help, class: bundled } of compiled.validating)
    classes.set(name, { ...bundled, ...annotated.get(name), helpUrl: help?.url });
  return classes;
}
