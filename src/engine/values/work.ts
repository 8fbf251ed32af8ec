/**
 * Bounds what one computation may do.
 *
 * The API server's cost of an expression does not see all real work: comparing two large objects costs 1. And a clock stands
 * still while a Cloudflare Worker computes. So the code that walks data counts its own steps. A step takes about 10 ns: a value
 * that is visited, or 16 characters that are scanned.
 */

/** Thrown when a computation has used up its steps or its time, or when a value nests too deeply to be walked. */
export class OutOfWork extends Error {
  override readonly name = 'OutOfWork';
}

/** Thrown when the time is over. More time might have been enough. */
export class OutOfTime extends OutOfWork {}

/** After so many steps the clock is read. */
const STEPS_BETWEEN_LOOKS = 100_000;
/** A map with more keys is a hash table in memory, and each of its keys takes ten times as long. */
const WIDE = 1_000;

export class Work {
  #left: number;
  #nextLook: number;
  readonly #isLate: () => boolean;

  /** `isLate` says whether the deadline has passed, on platforms whose clock runs. */
  constructor(steps: number, isLate: () => boolean = () => false) {
    this.#left = steps;
    this.#nextLook = Math.max(0, steps - STEPS_BETWEEN_LOOKS);
    this.#isLate = isLate;
  }

  /** Whether more steps were asked for than there are. */
  get isExhausted(): boolean {
    return this.#left < 0;
  }

  /** Counts steps. Throws `OutOfWork`. */
  spend(steps: number): void {
    this.#left -= steps;
    if (this.#left < this.#nextLook) this.#look();
  }

  /** Counts the visit of a list with so many items. */
  visitList(items: number): void {
    this.spend(2 + 2 * items);
  }

  /** Counts the visit of a map with so many keys. */
  visitMap(keys: number): void {
    this.spend(5 + (keys > WIDE ? 30 * keys : 3 * keys));
  }

  /** Counts the making of a map with so many keys. */
  buildMap(keys: number): void {
    this.spend(20 + (keys > WIDE ? 100 * keys : 10 * keys));
  }

  /** Counts the characters of a text that is scanned. */
  scan(characters: number): void {
    this.spend(1 + (characters >> 4));
  }

  /** Counts the characters of a text that is built and kept. Memory is scarcer than time: a Worker has 128 MB. */
  write(characters: number): void {
    this.spend(1 + 8 * characters);
  }

  #look(): void {
    if (this.#left < 0) throw new OutOfWork('the policies need more computing than one request may take');
    // Set first: after a slow policy is stopped, cheap ones still have these steps to deny the request.
    this.#nextLook = Math.max(0, this.#left - STEPS_BETWEEN_LOOKS);
    if (this.#isLate()) throw new OutOfTime('the deadline of the request passed while its policies were evaluated');
  }
}

/** Returns an unlimited budget, for callers that trust their input: tests, and commands on the author's machine. */
export function unbounded(): Work {
  return new Work(Number.POSITIVE_INFINITY);
}
