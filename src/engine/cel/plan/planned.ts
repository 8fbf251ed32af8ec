/** What the planner makes of a node: a constant, a path that can go on, or a step. */
import type { Dialect } from '../dialect.ts';
import type { Value } from '../values/values.ts';
import { type Attribute, attributeStep } from './attribute.ts';
import type { Step } from './frame.ts';

export type Planned =
  | Attribute
  | { readonly kind: 'const'; readonly value: Value }
  | { readonly kind: 'step'; readonly run: Step };

export function plannedStep(step: Step): Planned {
  return { kind: 'step', run: step };
}

export function stepOf(planned: Planned, dialect: Dialect): Step {
  switch (planned.kind) {
    case 'const': {
      const { value } = planned;
      return () => value;
    }
    case 'attribute':
      return attributeStep(planned, true, dialect);
    case 'step':
      return planned.run;
  }
}
