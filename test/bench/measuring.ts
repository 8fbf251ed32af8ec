import { readdirSync, readFileSync } from 'node:fs';

/** Milliseconds that the threads of a process have run. */
export function cpuTime(pid: number): number {
  const threads = pid === 0 ? [] : readdirSync(`/proc/${pid}/task`);
  return (
    threads.reduce(
      (sum, id) => sum + Number.parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'), 10),
      0,
    ) / 1e6
  );
}

/** The same for several processes together. */
export function totalCpuTime(pids: readonly number[]): number {
  return pids.reduce((sum, pid) => sum + cpuTime(pid), 0);
}

export function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;
}
