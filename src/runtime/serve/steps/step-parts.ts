/** What the steps of all reviews of one instance share. `review-steps.ts` creates it. */
import type { Instance } from '../instance.ts';
import type { Authenticator } from './authenticate.ts';
import type { BodyMemory } from './body-memory.ts';

export interface StepParts {
  readonly instance: Instance;
  readonly authenticator: Authenticator;
  readonly memory: BodyMemory;
}
