/**
 * Explains why CEL that Kyverno runs does not compile natively, where the compiler would only report an unknown name.
 */

/** The cause for each message of the compiler. `categoryOf` in ../../entry.ts reads the prefix `look-up:`. */
const CAUSES: readonly (readonly [message: RegExp, cause: string])[] = [
  [/^unknown name `http`/, "look-up: a policy cannot call a service, as Kyverno's `http` does"],
  [/^unknown name `image`/, "look-up: a policy cannot read an image's metadata from its registry"],
  [
    /^unknown name `globalContext`/,
    'look-up: a GlobalContextEntry has no translation. Use `resource.List` for objects',
  ],
  [/^unknown name `resource`/, "look-up: of Kyverno's `resource`, only `Get` and `List` are translated"],
  [
    /^unknown name `(?:yaml|json)`/,
    'CEL cannot parse or write YAML or JSON. Only the parsing of a constant is translated',
  ],
  [
    /^unknown function `(?:image|parseImageReference)`/,
    "of Kyverno's image references, only `image(…).registry()` as one expression is translated",
  ],
  [/^unknown field `(?:object|oldObject)`/, 'a native `request` has no objects: write `object` for `request.object`'],
];

const LIBRARY = /^unknown name `(gzip|hash|math|random|regex|time|transform|x509)`/;

/** Returns the cause for a message of the compiler, or `undefined` if no feature of Kyverno explains it. */
export function missingFeature(message: string): string | undefined {
  const [, library] = LIBRARY.exec(message) ?? [];
  if (library) return `Kubernetes' CEL does not have Kyverno's library \`${library}\``;
  return CAUSES.find(([pattern]) => pattern.test(message))?.[1];
}
