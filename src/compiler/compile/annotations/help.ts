/** Where a denied user gets help: a page and a contact, from the annotations of a policy or from the project. */
import type { CompiledPolicies, Help } from '#engine/policy';
import { stringAt } from '#engine/values';
import type { PolicyDocument } from '../policy-document.ts';

/** The forms of a policy's help. Both fields become part of a message, which must be one line. */
export const HELP_FIELDS = {
  url: { form: /^https?:\/\/[!-~]{1,200}$/, expected: 'an address with https://, of at most 200 characters' },
  contact: { form: /^\P{Cc}{1,100}$/u, expected: 'one line of at most 100 characters' },
} as const;

/** The member `help` of a compiled policy, if it has one of the annotations. */
export function readHelpAnnotations({ object }: PolicyDocument): { readonly help?: Help } {
  const [url, contact] = ['url', 'contact'].map((field) =>
    stringAt(object, 'metadata', 'annotations', `postern/help-${field}`),
  );
  return url || contact ? { help: { ...(url && { url }), ...(contact && { contact }) } } : {};
}

/** Gives each validating policy the fields of `help` that it does not have. */
export function withDefaultHelp(compiled: CompiledPolicies, help: Help = {}): CompiledPolicies {
  if (Object.keys(help).length === 0) return compiled;
  return { ...compiled, validating: compiled.validating.map((one) => ({ ...one, help: { ...help, ...one.help } })) };
}
