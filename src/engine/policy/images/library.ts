/** The functions `images.*` (docs/guides/images.md). */
import { CelError, type Library, Optional, type Overload, type Result } from '#engine/cel/runtime.ts';
import { parseJson, type Work } from '#engine/values';
import type { CompiledAttestor } from '../compiled/format.ts';
import type { ImageAnswer } from '../facts/facts.ts';
import type { ImageFacts } from './image-facts.ts';

type Run = (facts: ImageFacts, work: Work, image: string, name?: string, type?: string, timeField?: string) => Result;

const inScope: Run = (facts, work, image, name) => facts.attestorFor(image, name, work) !== undefined;

const digest: Run = (facts, work, image) => {
  const attestor = facts.attestorFor(image, undefined, work);
  const answer = attestor && facts.read(image, attestor, 'digest');
  if (answer instanceof CelError) return answer;
  if (answer?.failure !== undefined) facts.warn(image, `was not resolved to a digest: ${answer.failure}`);
  return new Optional(answer?.digest || undefined);
};

const verify: Run = (facts, work, image, name, type) => {
  const attestor = facts.attestorFor(image, name, work);
  if (!attestor) return { verified: false, digest: '', reason: 'it is not among the images of the attestor' };
  const answer = facts.read(image, attestor, type === undefined ? 'signature' : 'attestation', type);
  if (answer instanceof CelError) return answer;
  const { failure } = answer;
  const verified = failure === undefined || passesOutage(facts, image, attestor, answer);
  return { verified, digest: answer.digest, reason: failure ?? '' };
};

/** Statements that could not be read are an error. As an empty list they would pass every `.all(…)`. */
const attestations: Run = (facts, work, image, name, type, timeField) => {
  const attestor = facts.attestorFor(image, name, work);
  if (!attestor) return [];
  const answer = facts.read(image, attestor, 'attestations', type, timeField);
  if (answer instanceof CelError) return answer;
  if (passesOutage(facts, image, attestor, answer)) return [];
  if (!answer.statements) {
    const problem = `may have attestations that attestor ${name} could not read: ${answer.gap ?? answer.failure}`;
    // `failurePolicy: Ignore` drops the error, but not the warning.
    facts.warn(image, problem);
    return new CelError(`image ${image} ${problem}`);
  }
  return answer.statements.map((text) => {
    work.spend(text.length);
    return parseJson(text);
  });
};

/** Whether `onUnavailable: Allow` passes the image, which always gives a warning. */
function passesOutage(facts: ImageFacts, image: string, attestor: CompiledAttestor, answer: ImageAnswer): boolean {
  if (!answer.isUnavailable || attestor.onUnavailable !== 'Allow') return false;
  facts.warn(image, `was not verified by attestor ${attestor.name}: ${answer.failure}`);
  return true;
}

function overload(name: string, arity: number, result: string, run: Run): Overload {
  const params = Array<string>(arity).fill('string');
  return {
    name: `images.${name}`,
    id: ['images', name, ...params].join('_'),
    signature: `(${params.join(', ')}) -> ${result}`,
    slot: '@images',
    scans: true,
    run(...args) {
      const facts = args.pop() as ImageFacts | null;
      return facts ? run(facts, this, ...(args as [string])) : new CelError('only policies can verify images');
    },
  };
}

export const images: Library = {
  name: 'postern.images',
  overloads: [
    overload('inScope', 1, 'bool', inScope),
    overload('inScope', 2, 'bool', inScope),
    overload('digest', 1, 'optional<string>', digest),
    overload('verify', 2, 'struct<postern.ImageVerdict>', verify),
    overload('verify', 3, 'struct<postern.ImageVerdict>', verify),
    overload('attestations', 3, 'list<dyn>', attestations),
    overload('newestAttestations', 4, 'list<dyn>', attestations),
  ],
};
