/** What mirrors have of a scope, as the document that a sender would make of it. */
import { contentsOf } from '#snapshots/contents.ts';
import { layOutSections, SNAPSHOT_VERSION, toBuffer, wholeText } from '#snapshots/document.ts';
import { listsOf } from '#snapshots/lists.ts';

export async function documentOf(mirrors, scope) {
  const contents = await contentsOf(await mirrors.read(listsOf(scope)), mirrors.client, new Map(), Date.now());
  const layout = layOutSections({ scope, contents, otherAuthorizers: false, named: new Map() });
  return { contents, document: JSON.parse(toBuffer(wholeText(layout, { head: { facts: SNAPSHOT_VERSION } }))) };
}
