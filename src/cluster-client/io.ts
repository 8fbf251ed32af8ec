/** What the client needs of the process that it runs in. A command's own `Io` has all of this. */
export interface ClientIo {
  /** kubectl gets these variables, without postern's secrets. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** How long one call of kubectl may take, if not as long as usual. */
  readonly timeoutMs?: number | undefined;
  /** Writes a warning. */
  err(text: string): void;
  /** Shows the progress of long work. */
  progress(text: string): void;
}
