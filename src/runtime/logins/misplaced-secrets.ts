/**
 * Keeps a secret out of error messages if a user has put it into a variable that takes the path of its file. Node and
 * the clouds' libraries quote a path that they cannot open.
 */

/** A key in PEM, also in base64, a quoted JWT, or the JSON of a credentials file. The rest of the message can be part of it. */
const SECRET_TEXT =
  /(?:-----BEGIN [A-Z ]*PRIVATE KEY|LS0tLS1CRUdJT|(?<=['`])eyJ|\{(?=.*"(?:private_key|client_secret|refresh_token)"\s*:)).*/s;

/** Returns an error's message up to a quoted key or credentials file. */
export function withoutMisplacedSecret(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  return message.replace(SECRET_TEXT, '…: give the path of a file, not its content');
}
