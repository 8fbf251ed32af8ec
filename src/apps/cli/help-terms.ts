/** Explains postern's own terms below a command's help, so that the help can be read without the glossary. */
import { COLUMNS, wrap } from '#authoring/output/layout.ts';

/** Each meaning stands alone, without another term. docs/reference/glossary.md has a heading for each term. */
export const TERMS: Readonly<Record<string, string>> = {
  project: 'the folder with your policies and postern.yaml',
  fleet: 'all clusters that postern.yaml lists',
  function: "postern's webhook server, which API servers call. One serves all your clusters",
  store: 'the bucket or folder that holds your published policies. The webhook server reads them there',
  bundle: 'all your policies, compiled into one file and named by its digest',
  revision: 'a numbered version of your published policies',
  channel: 'a named series of versions of your policies, such as `stable`. Each cluster follows one',
  candidate: 'new policies on trial: enforced in a few clusters (a canary), or only logged (a shadow)',
  prefilter: 'match conditions in the webhooks, so that a compliant request needs no call',
  probe: 'a server-side dry run that proves which policies a cluster enforces',
  fact: "something that a policy reads besides the request, such as a namespace's labels",
  sender: "postern's Pod in a cluster. It reports what the cluster enforces, and uploads what policies read",
};

/** Appends the meanings of the terms that occur in a help text, if it has any. */
export function withTerms(text: string): string {
  const used = Object.entries(TERMS).filter(([term]) => new RegExp(`\\b${term}s?\\b`).test(text));
  if (used.length === 0) return text;

  const width = Math.max(...used.map(([term]) => term.length)) + 2;
  const rows = used.flatMap(([term, meaning]) =>
    wrap(meaning, COLUMNS - width - 2).map((line, index) => `  ${(index === 0 ? term : '').padEnd(width)}${line}`),
  );
  return [text, 'terms:', ...rows, ''].join('\n');
}
