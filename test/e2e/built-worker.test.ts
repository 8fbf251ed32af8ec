/** `npm test` builds only the Worker, so this is its one test of a built function. */
import { it } from 'vitest';
import { expectDenialAndPatch } from './deny-and-patch.ts';
import { startWorker } from './platforms.ts';

it('the Worker denies and patches', () => expectDenialAndPatch(startWorker));
