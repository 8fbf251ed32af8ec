/** test/cluster/fleet/printed-steps.cluster.ts makes one of these journeys with a real API server. */
import { it } from 'vitest';
import { followPrintedSteps, SET_UPS } from './journey.ts';
import { simulatedCluster } from './simulated-kubectl.ts';
import { createUser } from './user.ts';

it.each(Object.entries(SET_UPS))('with %s, each next step that a command prints works', async (_, setUp) => {
  const user = await createUser(await simulatedCluster('.postern/tls.crt'));

  await followPrintedSteps(user, setUp);
});
