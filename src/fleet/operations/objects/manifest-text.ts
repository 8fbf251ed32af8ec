/**
 * Writes and reads the YAML files that somebody else applies: kubectl, Flux, Helm or Argo CD. gitops/webhooks-file.ts
 * relies on the indentation of `expression` in them.
 */
import { type Commented, readYamlValues, writeYaml } from '#compiler/manifest';
import { isList, isObject, type Json, type JsonObject, stringAt } from '#engine/values';

/**
 * Writes objects as YAML. Flux's variable substitution does not change the meaning of the webhooks' expressions, and
 * applying the text a second time changes nothing.
 */
export function manifestText(documents: readonly Commented[]): string {
  return writeYaml(
    documents.map(({ object, comments }) => {
      // INVARIANT: manifests are plain JSON
      const manifest = object as JsonObject;
      return { object: asStored(manifest, '', stringAt(manifest, 'kind').endsWith('WebhookConfiguration')), comments };
    }),
  );
}

/** The objects of a file; none if it is missing or damaged. */
export function parseManifestObjects(text = ''): readonly JsonObject[] {
  return readYamlValues(text).filter(isObject);
}

const RULE_LISTS = ['rules', 'resourceRules', 'excludeResourceRules'];

/**
 * Gives an object the form in which the API server stores it: without empty lists, and with a `scope` in each rule. In
 * a webhook it also escapes the expressions for Flux.
 * k8s: a client-side apply compares a list of rules as a whole with the stored one, which has its defaults.
 */
function asStored(value: JsonObject, parent: string, isWebhook: boolean): JsonObject {
  const convert = (field: Json, key: string): Json => {
    if (isList(field)) return field.map((item) => convert(item, key));
    if (isObject(field)) return asStored(field, key, isWebhook);
    return isWebhook && key === 'expression' && typeof field === 'string' ? withoutVariables(field) : field;
  };

  const fields = Object.entries(value).filter(([, field]) => !(isList(field) && field.length === 0));
  const isRule = RULE_LISTS.includes(parent) && 'operations' in value;
  return {
    ...Object.fromEntries(fields.map(([key, field]) => [key, convert(field, key)])),
    ...(isRule && { scope: value['scope'] ?? '*' }),
  };
}

/** Flux reads `${` as the start of a variable, and `$$` as `$`. */
const SUBSTITUTED = /\$(?=[${])/g;
/**
 * Matches the parts of CEL with free text: a quoted name, a comment, a raw literal, another literal. Groups 1 and 2 are
 * the quote and the content of a raw literal.
 */
const TEXTS = /`[^`]*`|\/\/.*|[rR]('''|"""|'|")([\s\S]*?)\1|('''|"""|'|")(?:\\[\s\S]|[^\\])*?\3/g;

/**
 * Rewrites a CEL expression so that Flux substitutes nothing in it, without changing its meaning. For example, `'${a}'`
 * becomes `'\x24{a}'`. A raw literal has no escapes, so it becomes an ordinary one.
 *
 * A second call must change nothing: objects.ts applies it to both sides before it compares expressions.
 */
export function withoutVariables(expression: string): string {
  if (!expression.includes('${') && !expression.includes('$$')) return expression;
  return expression.replace(TEXTS, (text, quote?: string, raw?: string) => {
    if (text.search(SUBSTITUTED) < 0) return text;
    const escapable = raw === undefined ? text : `${quote}${raw.replaceAll('\\', '\\\\')}${quote}`;
    return escapable.replace(SUBSTITUTED, '\\x24');
  });
}
