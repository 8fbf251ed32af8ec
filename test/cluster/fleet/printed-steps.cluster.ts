/** The journey of test/scenarios/printed-steps with a real API server, in the set-up in which a wrong step locks it out. */
import { inject, it, onTestFinished } from 'vitest';
import { followPrintedSteps, SET_UPS } from '../../scenarios/printed-steps/journey.ts';
import { createUser } from '../../scenarios/printed-steps/user.ts';
import { borrowCluster } from '../harness/borrow.ts';

it('with hand-written webhooks, each next step that a command prints works', async () => {
  const cluster = await borrowCluster();
  onTestFinished(() => cluster.stop());
  const PATH = `${inject('programs')}:${process.env['PATH']}`;
  const user = await createUser({ PATH, KUBECONFIG: cluster.kubeconfig });

  await followPrintedSteps(user, SET_UPS['hand-written webhooks']);
});
