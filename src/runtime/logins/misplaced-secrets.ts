/**
 * Keeps a secret out of error messages if a user has put it into a variable that takes the path of its file. Node and
 * the clouds' libraries quote a path that they cannot open.
 */

/** How each kind of secret begins. */
const SECRET_STARTS: Readonly<Record<string, RegExp>> = {
  'a key in PEM': /-----BEGIN [A-Z ]*PRIVATE KEY/,
  'an Ed25519 key without its header, by the prefix of RFC 8410': /MC4CAQAwBQYDK2Vw/,
  'a file in PEM, in base64': /LS0tLS1CRUdJT/,
  'a quoted JWT, or JSON in base64': /(?<=['`])eyJ/,
  'a credentials file': /\{(?=.*"(?:private_key|client_secret|refresh_token)"\s*:)/,
  // A long path can have only these characters too. But it has few of the capitals G to Z, which are a third of a key.
  'two lines of base64, as of a key without its header':
    /(?=(?:[a-zA-F0-9+/\s\\]{0,63}[G-Z]){16})(?:[A-Za-z0-9+/]{64}(?:\s|\\n)*){2}/,
};

/** The rest of the message can be part of the secret. */
const SECRET_TEXT = new RegExp(
  `(?:${Object.values(SECRET_STARTS)
    .map(({ source }) => source)
    .join('|')}).*`,
  's',
);

/** Returns an error's message up to a quoted key or credentials file. Do not keep the error as a `cause`: Node prints that. */
export function withoutMisplacedSecret(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message.replace(SECRET_TEXT, '…: give the path of a file, not its content');
}
