/**
 * Adds a cluster to the fleet. The cluster gets credentials of its own, and Git gets only their public halves. This
 * needs access to the cluster, but neither the store nor the signing key.
 */

import { type ClusterClient, type ObjectReference, referenceOf, referenceText } from '#cluster-client';
import { InputError } from '#engine/diagnostics';
import { type JsonObject, objectAt } from '#engine/values';
import { type DeclaredCluster, deliveryTo, type ManifestSource, type Project, wayOf } from '#fleet/project';
import { readSigningKey } from '#runtime/bundle';
import type { Certify } from '../certificates/renewal.ts';
import { declaredIn, OWN_NAMESPACE } from '../documents/connection.ts';
import { changesFor, indexObjects, namespaceObjectsFor } from '../objects/objects.ts';
import { FLUX_NAMESPACE, secretField, TOKEN_SECRETS, tokenSecretIn } from '../objects/token-secret.ts';
import { type DirectObservation, observe } from '../observe/directly.ts';
import { openShiftExclusions } from '../observe/openshift.ts';
import { LOCAL_HOST, LOCAL_TLS_SECRET } from '../pods/local-copy.ts';
import { SENDER_KEY_FILE, senderKey } from '../pods/sender.ts';
import { refuseOldVersion } from '../render/guards.ts';
import { claimantOf, otherOwnerError, otherOwnerOf, TAKE_OVER_FIX } from '../state/owner.ts';
import { applyJoinObjects, type JoiningPolicies } from './apply-objects.ts';
import { type FluxObjects, fluxObjects, fluxRepositories, GIT_SECRET, knowsDeletionPolicy } from './flux.ts';
import { type FoundSecrets, type OwnSecrets, ownSecrets, tokenSecret } from './own-secrets.ts';

export interface JoinRequest extends JoiningPolicies {
  readonly name: string;
  readonly context: string;
  /** Adds a second token and key. */
  readonly rotates: boolean;
  /** Goes on although the cluster belongs to another project. */
  readonly takesOver?: boolean;
  readonly wantsLocalCopy: boolean;
  /** Only returns the objects, without applying them. Somebody else delivers them. */
  readonly isPrinted: boolean;
  /** Where the manifests are. Absent for a project that exports no manifests, or has no remote. */
  readonly source: ManifestSource | undefined;
  readonly certify: Certify;
}

export interface Joined extends Pick<OwnSecrets, 'isStillRotating'>, Pick<FluxObjects, 'anonymousUrl'> {
  readonly observed: DirectObservation;
  /** What was applied to the cluster, or must be. */
  readonly objects: readonly JsonObject[];
  /** The fields for the cluster's entry in `postern.yaml`. */
  readonly fields: DeclaredCluster;
  /**
   * Whether the credentials of the cluster's webhooks are reused although Git had none. A `disconnect --force` may have
   * revoked those.
   */
  readonly isReusing: boolean;
  /** The uid that Git had for it, if this is another cluster. */
  readonly replaces: string | undefined;
  /** The project's other entries that seem to be this same cluster. */
  readonly otherNames: readonly string[];
  readonly tokenNamespace: string;
  /**
   * What became of Flux's objects. `own`: the team has its own Kustomization `postern`. `no-source`: the request has no
   * `source`. `none`: the cluster has no Flux.
   */
  readonly flux: 'applied' | 'own' | 'no-source' | 'none';
}

/**
 * Gives a cluster its token, its key and, if it has Flux, the objects that apply its folder. It keeps credentials that
 * Git or the webhooks have. The caller writes the returned `fields` into `postern.yaml`.
 *
 * Throws `InputError`, for example if the cluster belongs to another project, has joined under another name, or has
 * another uid than Git has for it.
 */
export async function joinCluster(project: Project, client: ClusterClient, request: JoinRequest): Promise<Joined> {
  const { name, context } = request;
  const declared = declaredIn(project, name) ?? {};
  const observed = await observe(client, name);
  const { installed, kubernetes, provider, uid } = observed;

  // Make sure that the context is the cluster that is meant.
  const owner = await otherOwnerOf(claimantOf(project), client, name, installed);
  if (owner !== undefined && !request.takesOver)
    throw otherOwnerError(owner, `If that is your former \`url\`, sync first. ${TAKE_OVER_FIX}`);
  // After a takeover the credentials are rotated, because the former owner knows those in use.
  const rotates = request.rotates || owner !== undefined;

  if (owner === undefined && installed.otherName !== undefined)
    throw new InputError(
      `the context \`${context}\` points to the cluster that is connected as \`${installed.otherName}\``,
    );

  // A copy from a backup has the same Secrets, so only its uid shows that the context is wrong.
  const replaces = uid && declared.uid !== uid ? declared.uid : undefined;
  if (replaces !== undefined && !request.rotates)
    throw new InputError(
      `this cluster has another uid than Git has for \`${name}\`. Check --context; if the cluster was rebuilt, add --rotate`,
    );
  refuseOldVersion(name, kubernetes);

  // Find the credentials that the cluster has, and make those that it lacks.
  const repositories = await fluxRepositories(client);
  const existing = indexObjects(await client.get([...TOKEN_SECRETS, KEY_SECRET, TLS_SECRET, GIT_SECRET]));
  const find = (reference: ObjectReference): JsonObject | undefined => existing.get(referenceText(reference));
  const [existingToken] = TOKEN_SECRETS.map(find).filter((secret) => secret !== undefined);
  const key = find(KEY_SECRET);

  // A takeover must replace the token, which the former owner knows. But `ownSecrets` rotates only a complete pair of a
  // token and a key: without a key, it would keep the token and add a key. So in that case it is shown no token,
  // neither that of the Secret nor those in the webhooks' URLs (`inUse`), and makes both anew.
  const discardsToken = owner !== undefined && !key;
  const inCluster = discardsToken
    ? { token: undefined, key, inUse: [] }
    : { token: existingToken, key, inUse: installed.tokens };
  await refuseOtherName(project, request, inCluster);
  // Credentials that neither Git nor a webhook has may be those that a `disconnect` has revoked.
  const areAbandoned = !declared.credentials?.length && installed.tokens.length === 0;
  const found = areAbandoned ? NO_SECRETS : inCluster;
  const secrets = await ownSecrets(name, found, declared.credentials ?? [], rotates);

  // Apply the Secrets and Flux's objects. `repositories` is `undefined` in a cluster without Flux.
  const tokenNamespace = repositories || find(tokenSecretIn(FLUX_NAMESPACE)) ? FLUX_NAMESPACE : OWN_NAMESPACE;
  // The local copy keeps its certificate, also with `--rotate`. The webhooks trust only that one (`localCertificate`),
  // so with a new one their calls would fail until a sync has delivered new webhooks.
  const hasLocalCopy = request.wantsLocalCopy || declared.localCopy;
  const tls = hasLocalCopy ? (find(TLS_SECRET) ?? (await tlsSecret(request.certify))) : undefined;
  const wanted = [
    senderKey(secrets.key, secrets.previousKey),
    tokenSecret(tokenNamespace, secrets),
    ...(tls ? [tls] : []),
  ];
  // A secret manager may own a Secret, so one that has the right values is not touched.
  const changed = wanted.filter((secret) => !hasData(find(referenceOf(secret)), secret));
  const { apply: namespaces } = await changesFor(client, namespaceObjectsFor(changed));

  const {
    flux,
    objects: fluxToApply,
    anonymousUrl,
  } = await fluxChanges(client, request.source, repositories, find(GIT_SECRET));
  const objects = [...namespaces, ...changed, ...fluxToApply];
  if (!request.isPrinted) await applyJoinObjects(client, objects, request);

  const excludedNamespaces = await exclusionsToDeclare(project, name, client, observed);
  const fields = {
    // Only a sync that applies the objects itself needs a context. With `out` in postern.yaml it writes files instead.
    // And the context defaults to the cluster's name.
    ...(wayOf(deliveryTo(project.out)).appliesAtOnce && context !== name && { context }),
    ...(kubernetes && { kubernetes }),
    provider: declared.provider ?? provider,
    ...(uid && { uid }),
    ...(excludedNamespaces && { excludedNamespaces }),
    credentials: secrets.credentials,
    ...(tls && { localCopy: true, localCertificate: secretField(tls, 'ca.crt') || secretField(tls, 'tls.crt') }),
  };
  const isReusing = !declared.credentials && !rotates && found.key !== undefined;
  const { isStillRotating } = secrets;
  const otherNames = otherNamesOf(project, request, uid);
  return {
    observed,
    objects,
    fields,
    tokenNamespace,
    flux,
    anonymousUrl,
    isStillRotating,
    isReusing,
    replaces,
    otherNames,
  };
}

/** Returns the `excludedNamespaces` that an OpenShift cluster gets, unless the user has chosen a list for it. */
async function exclusionsToDeclare(
  project: Project,
  name: string,
  client: ClusterClient,
  { isOpenShift, kubernetes }: DirectObservation,
): Promise<string[] | undefined> {
  const inherited = project.clusterDefaults?.excludedNamespaces;
  if (!isOpenShift || declaredIn(project, name)?.excludedNamespaces || inherited?.length === 0) return undefined;

  // A cluster's list replaces that of `clusterDefaults`, so it must repeat it.
  return [...new Set([...(inherited ?? []), ...(await openShiftExclusions(client, kubernetes))])];
}

/**
 * Returns the other names under which the project lists the cluster with this uid. An entry without a uid is compared
 * by its context. That can be wrong, because a context's name can mean another cluster on another machine.
 */
function otherNamesOf({ clusters }: Project, { name, context }: JoinRequest, uid: string): readonly string[] {
  return Object.entries(clusters).flatMap(([other, settings]) => {
    const isSame = uid && settings.uid ? settings.uid === uid : (settings.context ?? other) === context;
    return isSame && other !== name ? [other] : [];
  });
}

const NO_SECRETS: FoundSecrets = { token: undefined, key: undefined, inUse: [] };
const KEY_SECRET = referenceOf(senderKey(''));
const TLS_SECRET: ObjectReference = { ...KEY_SECRET, name: LOCAL_TLS_SECRET };

/**
 * Throws `InputError` if the cluster has already joined under another name. Until that change is merged, the cluster
 * has no webhooks, so only its key shows this.
 */
async function refuseOtherName(
  { clusters }: Project,
  { name, context }: JoinRequest,
  { key }: FoundSecrets,
): Promise<void> {
  const { publicKey } = await readSigningKey(secretField(key, SENDER_KEY_FILE)).catch(() => ({ publicKey: undefined }));
  for (const [other, { credentials = [] }] of Object.entries(clusters))
    if (other !== name && credentials.some((credential) => credential.key === publicKey))
      throw new InputError(`the context \`${context}\` points to the cluster that has joined as \`${other}\``);
}

async function tlsSecret(certify: Certify): Promise<JsonObject> {
  const { apiVersion, kind, ...metadata } = TLS_SECRET;
  const { cert, key } = await certify([LOCAL_HOST]);
  return {
    apiVersion,
    kind,
    metadata,
    type: 'kubernetes.io/tls',
    data: { 'tls.crt': btoa(cert), 'tls.key': btoa(key) },
  };
}

function hasData(actual: JsonObject | undefined, wanted: JsonObject): boolean {
  return Object.keys(objectAt(wanted, 'data') ?? {}).every(
    (field) => secretField(actual, field) === secretField(wanted, field),
  );
}

/**
 * Returns the Flux objects that need to be applied. If one of the same name exists that postern did not make, it
 * returns none: the team has pointed Flux at the folder itself.
 */
async function fluxChanges(
  client: ClusterClient,
  source: ManifestSource | undefined,
  repositories: readonly JsonObject[] | undefined,
  gitSecret: JsonObject | undefined,
): Promise<FluxObjects & Pick<Joined, 'flux'>> {
  if (!repositories || !source) return { flux: repositories ? 'no-source' : 'none', objects: [] };
  const { objects, anonymousUrl } = fluxObjects(source, repositories, gitSecret, await knowsDeletionPolicy(client));
  const { apply, foreign } = await changesFor(client, objects);
  return foreign.length > 0 ? { flux: 'own', objects: [] } : { flux: 'applied', objects: apply, anonymousUrl };
}
