/**
 * Finds how a cluster differs from its declaration. It does no I/O, and needs no secret.
 *
 * The comparison uses the routing and the token that the cluster already has. So no prefilter has to be compiled, and a
 * newer release that would compile other webhooks from the same policies and settings finds no difference.
 */

import { type ObjectReference, referenceOf } from '#cluster-client';
import { DEFAULT_TIMEOUT_SECONDS } from '#compiler/webhook';
import type { Labels } from '#engine/kubernetes';
import type { JsonObject } from '#engine/values';
import { credentialsModeOf, type DeclaredCluster, type Project, storedWebhookSettings } from '#fleet/project';
import type { Cluster } from '#runtime/bundle';
import type { LoadedView } from '../bundles/archive.ts';
import type { FleetRouting } from '../bundles/routings.ts';
import { ownedWebhooks, wantedWebhooks } from '../diff/diff.ts';
import { declaredChanges } from '../diff/settings.ts';
import { connectionOf, declarationOf, declaredIn } from '../documents/connection.ts';
import { expectedDefaults } from '../documents/defaults.ts';
import { nativeCopiesAt } from '../installation/native-copies.ts';
import {
  asConfigurations,
  configurationAsJson,
  type Installed,
  isLate,
  isMutatingCopy,
  removableNatives,
  webhookEndpointOf,
  withoutUrlSuffixes,
} from '../objects/installed.ts';
import { type Exemptions, exemptionsOf } from '../objects/managed-namespaces.ts';
import { indexObjects, marked, objectChanges } from '../objects/objects.ts';
import { addressOf, clusterConfigurations } from '../render/configurations.ts';
import { declaredConnection } from '../render/connection.ts';
import type { WantedState } from '../render/wanted.ts';
import { editOf, type WebhookEdit } from './webhook-edit.ts';

/** The first difference of each kind. */
export interface Drift {
  /** A webhook configuration that somebody has changed or deleted. */
  readonly edited: WebhookEdit | undefined;
  /** A declared setting that has not taken effect, such as "it still fails open". */
  readonly setting: string | undefined;
  /** A native policy or binding that a sync would apply or delete. */
  readonly native: ObjectReference | undefined;
}

export interface WebhooksInput {
  readonly project: Project;
  /** The function's certificate, in PEM. Absent when a public authority has issued it. */
  readonly certificate: string | undefined;
  readonly name: string;
  readonly cluster: Cluster;
  /** The routing that has answered the probe, or else the one in the webhooks. */
  readonly routing: FleetRouting;
  readonly routingId: string;
  readonly installed: Installed;
}

export interface DriftInput extends WebhooksInput {
  readonly wanted: LoadedView;
  /** The cluster's native copies. `undefined` when they were not read. */
  readonly natives: readonly JsonObject[] | undefined;
  /** Whether `natives` says nothing about copies of mutations. */
  readonly omitsMutatingCopies?: boolean;
  readonly kubernetes: string | undefined;
  /** Milliseconds since the epoch. */
  readonly now: number;
}

/** Compares a cluster's settings, webhooks and native copies with those that it should have. Throws `InputError`. */
export function driftOf(input: DriftInput): Drift {
  const { project, name, cluster, wanted, routing, installed, natives } = input;
  const { settings, connection, configurations } = expectedWebhooks(input, wanted.labels);
  const kubernetes = input.kubernetes ?? settings.kubernetes ?? cluster.kubernetes;

  // Find the declared settings that have not taken effect.
  const endpoint = webhookEndpointOf(installed.configurations);
  const changes = declaredChanges(
    { document: cluster, connection: connectionOf(name, cluster), routing, endpoint },
    {
      document: { channel: settings.channel ?? project.channel, ...(kubernetes && { kubernetes }) },
      connection,
      routing: undefined,
      endpoint: webhookEndpointOf(configurations.map(({ object }) => object)),
    },
  );
  const isMoving = changes.some(({ setting }) => setting === 'address' || setting === 'certificate');
  const credentials = credentialsModeOf(settings);
  const lacksToken = credentials.kind === 'joined' && !cluster.tokens.includes(credentials.newest.token);

  const nativeCopies = nativeCopiesAt(input.now, name, { ...cluster, ...(kubernetes && { kubernetes }) }, wanted);
  const comparedCopies = nativeCopies.objects.filter((copy) => !(input.omitsMutatingCopies && isMutatingCopy(copy)));
  const edits = webhookEdits(configurations, installed, exemptionsOf(connection));
  const pendingSetting = changes.find((change) => change.pending)?.pending;

  return {
    edited: isMoving ? edits.map(withoutAddress).find(({ fields }) => fields.length > 0) : edits[0],
    setting: pendingSetting ?? (lacksToken ? 'the function does not know its new token yet' : undefined),
    native: natives && firstNativeChange(comparedCopies, natives, exemptionsOf(connection)),
  };
}

/** Returns the first installed configuration that is not what its routing gives at the declared address. */
export function findEdit(input: WebhooksInput): WebhookEdit | undefined {
  const { connection, configurations } = expectedWebhooks(input, {});
  return webhookEdits(configurations, input.installed, exemptionsOf(connection))[0];
}

interface ExpectedWebhooks extends Pick<WantedState, 'connection' | 'configurations'> {
  readonly settings: DeclaredCluster;
}

/** Builds the configurations that the cluster's routing and token should give, and returns them with their settings. */
function expectedWebhooks(input: WebhooksInput, labels: Labels): ExpectedWebhooks {
  const { project, name, cluster, routing, installed } = input;
  const settings = declaredIn(project, name) ?? presentSettings(project, name, cluster);
  const defaults = expectedDefaults(name, cluster);
  const connection = declaredConnection(project, name, settings, connectionOf(name, cluster), labels, defaults);

  const [token = ''] = installed.tokens;
  // For a project without `url`, the installed address counts as the right one.
  const url = webhookEndpointOf(installed.configurations)?.address ?? '';
  const address = addressOf(
    { name, settings, token, certificate: input.certificate, project: { url, ...project } },
    connection,
    input.routingId,
  );
  const hasLate = installed.configurations.some(isLate);
  const configurations = clusterConfigurations(routing, address, undefined, hasLate);
  return { settings, connection, configurations };
}

/** Returns an edit for each installed configuration that differs from the wanted `configurations`, or is missing. */
function webhookEdits(
  configurations: WantedState['configurations'],
  { configurations: actual, ...calls }: Installed,
  exemptions: Exemptions,
): readonly WebhookEdit[] {
  // A suffix is no edit. The condition `webhooks` tells whether it still counts.
  const plain = asConfigurations(actual.map((configuration) => withoutUrlSuffixes(configurationAsJson(configuration))));
  const installed = { ...calls, configurations: plain };
  const { apply, prune } = objectChanges(
    indexObjects(underWantedNames(configurations, installed)),
    wantedWebhooks({ configurations }),
    ownedWebhooks({ configurations }),
    exemptions,
  );
  const wanted = configurations.map(({ object }) => object);
  return [...apply.map(referenceOf), ...prune].map((changed) => editOf(changed, wanted, installed, exemptions));
}

function firstNativeChange(
  wanted: readonly JsonObject[],
  actual: readonly JsonObject[],
  exemptions: Exemptions,
): ObjectReference | undefined {
  const { apply, prune } = objectChanges(
    indexObjects(actual),
    wanted.map(marked),
    removableNatives(actual),
    exemptions,
  );
  return apply.map(referenceOf)[0] ?? prune[0];
}

/**
 * Drops `clientConfig` from an edit. While a cluster waits for a new address or certificate, its old one is no edit.
 */
function withoutAddress(edit: WebhookEdit): WebhookEdit {
  return { ...edit, fields: edit.fields.filter((field) => !field.endsWith('.clientConfig')) };
}

/** Returns the settings of a cluster that postern.yaml does not declare. It does not follow the project's defaults. */
function presentSettings(project: Project, name: string, cluster: Cluster): DeclaredCluster {
  return {
    ...storedWebhookSettings(connectionOf(name, cluster)),
    timeoutSeconds: DEFAULT_TIMEOUT_SECONDS,
    ...declarationOf(project, name, cluster),
  };
}

/**
 * Returns the installed configurations with the metadata of the wanted ones, so that only their webhooks are compared.
 * Whoever applies a file may rename its configurations, and give them other labels.
 */
function underWantedNames(configurations: WantedState['configurations'], installed: Installed): readonly JsonObject[] {
  return configurations.flatMap(({ object }) => {
    const actual = installed.configurations.find(
      (present) => present.kind === object.kind && isLate(present) === isLate(object),
    );
    return actual ? [configurationAsJson({ ...actual, metadata: object.metadata })] : [];
  });
}
