/** Corrects the story of a request whose namespace has labels that are not known. */
import type { Application } from '#compiler/explain';
import type { UnknownNamespace } from './fact-trial.ts';

/**
 * The engine takes the files for the whole cluster, and so finds that a selector does not match a label that they lack.
 * Each such reason becomes one that says what is missing, and has `isUnknown`.
 */
export function notingUnknownLabels(
  story: readonly Application[],
  namespace: UnknownNamespace | undefined,
): readonly Application[] {
  return story.map((application) => {
    const { field = '', namespaceLabel } = application.reason ?? {};
    if (!namespace || namespaceLabel === undefined || namespace.labels.includes(namespaceLabel)) return application;

    const message = `the label \`${namespaceLabel}\` of the namespace is unknown, because ${namespace.cause}`;
    return { ...application, reason: { field, message, namespaceLabel, isUnknown: true } };
  });
}
