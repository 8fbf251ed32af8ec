/**
 * Predicts the copies that External Secrets makes of a ClusterExternalSecret or a ClusterPushSecret, one in each
 * namespace. As for the Pods of an operator, a denial is only a warning.
 */
import { couldMatch, impersonate } from '#authoring/simulate';
import { apiGroupOf, NAMESPACE_NAME } from '#engine/kubernetes';
import { type JsonObject, objectAt, objectsAt, stringAt, stringsAt } from '#engine/values';
import { type JudgeContext, quiet } from './context.ts';
import { evaluateRequest, type RequestAnswer } from './evaluate-request.ts';
import { asPrediction, type OperatorPods } from './operator-pods.ts';

const GROUP = 'external-secrets.io';
/** The controller's service account in a default installation. */
const CONTROLLER = 'system:serviceaccount:external-secrets:external-secrets';

interface CopyKind {
  readonly kind: string;
  readonly resource: string;
  /** Begins the names of the original's fields for a copy: `externalSecretSpec`, `externalSecretName`. */
  readonly prefix: string;
}

/** By the kind of the original (external-secrets: pkg/controllers/clusterexternalsecret and clusterpushsecret). */
const COPY_KINDS: ReadonlyMap<string, CopyKind> = new Map([
  ['ClusterExternalSecret', { kind: 'ExternalSecret', resource: 'externalsecrets', prefix: 'externalSecret' }],
  ['ClusterPushSecret', { kind: 'PushSecret', resource: 'pushsecrets', prefix: 'pushSecret' }],
]);

/** Judges a copy for each namespace that the object names. `undefined` unless it has copies that a policy matches. */
export async function predictSecretCopies(
  original: JsonObject,
  context: JudgeContext,
): Promise<OperatorPods | undefined> {
  const isOfGroup = apiGroupOf(stringAt(original, 'apiVersion')) === GROUP;
  const copyKind = isOfGroup ? COPY_KINDS.get(stringAt(original, 'kind')) : undefined;
  if (!copyKind || !couldMatch(context.rules, GROUP, copyKind.resource)) return undefined;

  const { kind, prefix } = copyKind;
  const selectors = [
    objectAt(original, 'spec', 'namespaceSelector') ?? [],
    objectsAt(original, 'spec', 'namespaceSelectors'),
  ].flat();
  const selected = selectors.map(namesSelectedBy);
  const namespaces = new Set([
    ...stringsAt(original, 'spec', 'namespaces'),
    ...selected.flatMap((names) => names ?? []),
  ]);

  const copyContext: JudgeContext = { ...quiet(context), missingFacts: context.missingFacts && 'skip' };
  const origin = { creator: original, isStored: false, isWriterUnknown: false };
  const answers: RequestAnswer[] = [];
  for (const namespace of namespaces) {
    const request = { object: copyOf(original, copyKind, namespace), user: impersonate(CONTROLLER) };
    answers.push(await evaluateRequest(request, origin, copyContext));
  }

  const predicted = asPrediction(answers, { path: `spec.${prefix}Spec` }, copyContext, kind);
  const notes = [...predicted.notes];
  if (predicted.findings.length > 0)
    notes.push(`it creates ${kind}s, and their denials show only in its status: applying it succeeds`);
  if (selected.includes(undefined))
    notes.push(`its ${kind}s were not checked in the namespaces that it selects by labels, where they can be denied`);

  // Each copy has a namespace of its own, so none is assumed for the original.
  return { ...predicted, notes, answers: answers.map((answer) => ({ ...answer, dependsOnNamespace: false })) };
}

/** Returns the namespaces of a selector that tests nothing but their names, and otherwise `undefined`. */
function namesSelectedBy(selector: JsonObject): readonly string[] | undefined {
  const labels = Object.keys(objectAt(selector, 'matchLabels') ?? {});
  const expressions = objectsAt(selector, 'matchExpressions');
  if (labels.length + expressions.length !== 1) return undefined;
  if (labels[0] === NAMESPACE_NAME) return [stringAt(selector, 'matchLabels', NAMESPACE_NAME)];

  const [expression] = expressions;
  const listsNames = stringAt(expression, 'key') === NAMESPACE_NAME && stringAt(expression, 'operator') === 'In';
  return listsNames ? stringsAt(expression, 'values') : undefined;
}

function copyOf(original: JsonObject, { kind, prefix }: CopyKind, namespace: string): JsonObject {
  const [apiVersion, owner] = [stringAt(original, 'apiVersion'), stringAt(original, 'metadata', 'name')];
  return {
    apiVersion,
    kind,
    metadata: {
      ...objectAt(original, 'spec', `${prefix}Metadata`),
      name: stringAt(original, 'spec', `${prefix}Name`) || owner,
      namespace,
      ownerReferences: [
        {
          apiVersion,
          kind: stringAt(original, 'kind'),
          name: owner,
          uid: stringAt(original, 'metadata', 'uid'),
          controller: true,
        },
      ],
    },
    spec: objectAt(original, 'spec', `${prefix}Spec`) ?? {},
  };
}
