/** Returns the two blocks of commands that `sync` or `doctor` prints for a cluster, as scripts. */
export function printedCommands(output) {
  const [cutOver, wayBack] = output.match(/(?:^ {4}kubectl .*\n)+/gm).slice(-2);
  return { cutOver, wayBack };
}
