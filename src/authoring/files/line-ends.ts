/** The new text of a user's file, with CRLF if the file had that. Otherwise a diff would show each line as changed. */
export function withLineEndsOf(before: string, text: string): string {
  return before.includes('\r\n') ? text.replace(/\r?\n/g, '\r\n') : text;
}
