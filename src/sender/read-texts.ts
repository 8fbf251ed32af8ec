/**
 * Finds the free text that the published policies read, by running them. Their source cannot tell: Pod Security goes
 * through all annotations, and reads the value of hardly any.
 *
 * Each text is replaced by a tracer, and the engine records the tracers that a policy reads. Only those texts, and the
 * fields in `inventoryFields`, go into the inventory.
 *
 * "Free text" is a string in which people can write anything, such as an annotation's value. `withoutFreeText` decides
 * which fields those are. For example, if a policy reads the annotation `owner: jane`, the inventory keeps `jane` at
 * that path in every object that is redacted afterwards. Texts that no policy has read become the placeholder
 * `LEFT_OUT`.
 */
import { judgeFor, LEFT_OUT, leftOutEngine, type ObjectToJudge, refuseRead, withoutFreeText } from '#authoring/check';
import type { Query } from '#cluster-client';
import type { Provider } from '#compiler/webhook';
import type { CompiledPolicies } from '#engine/policy';
import type { JsonObject } from '#engine/values';
import { type AuditReader, readSurroundings } from '#fleet/operations/for-sender.ts';
import type { Engine } from '#runtime/admission';

export interface TextRedactor {
  /** Judges an object, and notes what that reads of it, of its namespace and of params. */
  learn(subject: ObjectToJudge, resource: string): Promise<void>;
  /** Returns the object with only the free text that `inventoryFields` lists, or that a policy has read so far. */
  redacted(object: JsonObject, resource: string): JsonObject;
}

/** Builds a tracer: a placeholder that carries its path and, after a line break, its text. It is never stored. */
function tracerOf(text: string, path: readonly string[]): string {
  return `${LEFT_OUT}:${JSON.stringify(path)}\n${text}`;
}

/** Reads the facts that the policies need, and prepares to judge objects. `fields` is the setting `inventoryFields`. */
export async function readTexts(
  reader: AuditReader,
  sets: readonly CompiledPolicies[],
  provider: Provider,
  fields: readonly string[],
): Promise<TextRedactor> {
  const readTracers = new Set<string>();
  const traced = (object: JsonObject, resource: string): JsonObject =>
    withoutFreeText(object, { resource, fields, replace: tracerOf });
  // Namespaces and params get tracers too. Looked-up objects do not: the engine notices no placeholder in those.
  const list = async (query: Query): Promise<readonly JsonObject[]> =>
    (await reader.list(query)).map((object) => (query.lookup ? object : traced(object, query.resource)));

  const { facts, objects } = await readSurroundings({ ...reader, list, pages: undefined }, sets, provider, '');
  const setup = { facts, objects, user: undefined, isDraft: false, withoutDetails: true };
  const judges = sets.map((compiled) =>
    judgeFor({ ...setup, compiled }, () => undefined, { engine: recordingEngine(compiled, readTracers) }),
  );

  const keepIfRead = (text: string, path: readonly string[]): string =>
    readTracers.has(tracerOf(text, path)) ? text : LEFT_OUT;
  return {
    async learn(subject, resource) {
      for (const judge of judges) await judge({ ...subject, object: traced(subject.object, resource) });
    },
    redacted: (object, resource) => withoutFreeText(object, { resource, fields, replace: keepIfRead }),
  };
}

/**
 * Creates an engine that adds each tracer which a policy reads to `readTracers`, and gives the policy the real text.
 *
 * Only CREATE requests are recorded. In an update, a policy that compares the old object with the new one would read
 * every string of both.
 */
function recordingEngine(compiled: CompiledPolicies, readTracers: Set<string>): Engine {
  let isCreation = false;
  const engine = leftOutEngine(compiled, (placeholder, field) => {
    // A bare `LEFT_OUT`, or a placeholder that is no string, carries no text that the policy could be given.
    const isTracer = typeof placeholder === 'string' && placeholder !== LEFT_OUT;
    if (!isCreation || !isTracer) return refuseRead(placeholder, field);

    readTracers.add(placeholder);
    return placeholder.slice(placeholder.indexOf('\n') + 1);
  });
  return {
    admit(phase, request, facts, work) {
      isCreation = request.operation === 'CREATE';
      return engine.admit(phase, request, facts, work);
    },
  };
}
