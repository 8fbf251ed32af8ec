/** Warns of what a cluster loses, and of what stays behind, when generated webhooks replace hand-written ones. */
import type { WebhookConfiguration } from '#compiler/webhook';
import type { Diagnostic } from '#engine/diagnostics';
import { connectCommand } from '../hints.ts';
import { configurationNames, handWrittenIn } from '../objects/hand-written.ts';
import { failsClosed } from '../objects/installed.ts';
import { isSuspended } from '../objects/suspend.ts';
import type { RenderInput } from './input.ts';
import type { WantedState } from './wanted.ts';

/** Returns no warning unless the cluster was seen to have hand-written webhooks. */
export function handWrittenWarnings(
  { request, observed, published }: RenderInput,
  { connection, configurations }: Pick<WantedState, 'connection' | 'configurations'>,
): readonly Diagnostic[] {
  const handWritten = handWrittenIn(observed.installed, published.documents.before);
  const isByHand = request.delivery.kind === 'by-hand';
  const warnings: Diagnostic[] = [];

  // `postern suspend` overwrites the `failurePolicy`, so a suspended webhook may have had `Fail`.
  const closed = handWritten.filter(
    (configuration) => failsClosed([configuration]) || isSuspended({ configurations: [configuration] }),
  );
  if (closed.length > 0 && !connection.failClosed) {
    const admitted = connection.prefilter ? 'what the prefilter cannot decide' : 'violators';
    const setting = isByHand
      ? `run ${connectCommand(request.name, '--fail-closed')}`
      : `set \`failClosed: true\` for ${request.name} in postern.yaml`;
    warnings.push({
      severity: 'warning',
      code: 'lost-fail',
      message: `the generated webhooks do not take over a \`failurePolicy: Fail\` of ${configurationNames(closed)}: with them alone, an outage admits ${admitted}`,
      help: `to keep it, ${setting}`,
    });
  }

  // After `connect`, the user may well keep the hand-written webhooks, and apply nothing.
  if (isByHand) return warnings;

  const isReplaced = ({ kind, metadata }: WebhookConfiguration): boolean =>
    configurations.some(({ object }) => object.kind === kind && object.metadata.name === metadata.name);
  const left = handWritten.filter((configuration) => !isReplaced(configuration));
  if (left.length > 0)
    warnings.push({
      severity: 'warning',
      code: 'left-webhooks',
      message: `a sync leaves the hand-written webhooks in ${configurationNames(left)} beside the generated ones`,
      help: 'remove them once a sync has applied the generated ones',
    });

  return warnings;
}
