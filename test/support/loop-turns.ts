/** Resolves to the turns that the event loop has made during `work`. Other work of the process gets one step in each. */
export async function loopTurnsDuring(work) {
  let turns = 0;
  const count = () => {
    turns += 1;
    next = setImmediate(count);
  };
  let next = setImmediate(count);

  await work().finally(() => clearImmediate(next));
  return turns;
}
