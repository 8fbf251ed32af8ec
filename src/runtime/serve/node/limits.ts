/**
 * Reads the CPU and memory limits of the process, from which `pool.ts` takes its number of threads and its memory
 * budget. It reads the control group, because in a container Node 20 reports the cores of the whole machine.
 */
import { readFileSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { DEFAULT_MEMORY_BYTES } from '../decider/memory.ts';

export interface MachineLimits {
  /** The number of cores, which can be a fraction. */
  readonly cores: number;
  readonly memoryBytes: number;
}

/** An idle thread takes about 20 MB, and a large review several times that. */
const BYTES_PER_THREAD = 256 * 1024 * 1024;
/** The main thread cannot keep more of them busy. */
const MAX_THREADS = 9;

/** The limits of this process. `cgroup` is where its control group is mounted, of version 2 or 1. */
export function readLimits(cgroup = '/sys/fs/cgroup'): MachineLimits {
  const numbersIn = (file: string): readonly number[] => {
    try {
      return readFileSync(join(cgroup, file), 'utf8').split(' ').map(Number);
    } catch {
      return [];
    }
  };

  // Version 2 has `<quota> <period>` in one file, and version 1 a file for each. Without a limit, the quota is `max`
  // (which becomes `NaN`) or -1.
  const [quota = 0, period = 1] = ['cpu.max', 'cpu/cpu.cfs_quota_us', 'cpu/cpu.cfs_period_us'].flatMap(numbersIn);
  return {
    cores: Math.min(availableParallelism(), quota > 0 ? quota / period : Number.POSITIVE_INFINITY),
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
  };
}

/**
 * Chooses the memory budget and the number of threads. It aims at one thread more than cores, so that one cluster may
 * keep all cores busy and the others still find a thread. Memory and `MAX_THREADS` can lower that, but not below 2.
 */
export function sizeFor({ cores, memoryBytes }: MachineLimits): {
  readonly threads: number;
  readonly memoryBytes: number;
} {
  return {
    threads: Math.max(2, Math.min(Math.ceil(cores) + 1, Math.floor(memoryBytes / BYTES_PER_THREAD), MAX_THREADS)),
    memoryBytes: Math.min(DEFAULT_MEMORY_BYTES, memoryBytes / 2),
  };
}
