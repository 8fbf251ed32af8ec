/** Argo CD renders a cluster's folder with Helm, and with whatever token its annotation has at that moment. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { secretField } from '#fleet/operations/objects/token-secret.ts';
import { condaPrograms } from '../../../support/conda.ts';
import { policy } from '../../../support/fixtures/manifests.ts';
import { exportedFleet, suspendExports } from '../exported-fleet.ts';

const helm = await condaPrograms('kubernetes-helm=4.2.0');

it.skipIf(!helm)(
  'the chart takes only a token that the function accepts, but any for a suspension through Git during a rotation',
  async () => {
    const fleet = await exportedFleet();
    const render = (field) => {
      const token = secretField(fleet.secret('postern-token'), field);
      const args = ['template', join(fleet.out, 'prod'), `--set-string=token=${token}`];
      const { stdout, stderr } = spawnSync(join(helm, 'helm'), args, { encoding: 'utf8' });
      return stdout.includes(`/${token}/`) || /does not know this token|set the value/.exec(stderr)?.[0];
    };
    const renderBoth = () => ['POSTERN_TOKEN', 'POSTERN_TOKEN_2'].map(render);
    const sync = () => fleet.sync([policy('maps')]);
    await fleet.join();
    await sync();
    await fleet.deliver();
    expect(renderBoth()).toEqual([true, 'set the value']);
    await fleet.join({ rotates: true });
    expect(renderBoth()).toEqual([true, 'does not know this token']);
    await suspendExports(['prod'], fleet.out);
    expect(renderBoth()).toEqual([true, true]);
    await sync();
    expect(renderBoth()).toEqual([true, true]);
    await fleet.deliver();
    await sync();
    expect(renderBoth()).toEqual(['does not know this token', true]);
  },
);
