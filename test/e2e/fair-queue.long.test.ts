import { describe, expect, it } from 'vitest';
import { createFairQueue } from '#runtime/serve/node/fair-queue.ts';

function queueOf(share: number) {
  let time = 0;
  const queue = createFairQueue({ share, now: () => time });
  return {
    queue,
    wait: (milliseconds: number) => {
      time += milliseconds;
    },
    push: (cluster: string, name: string) => {
      const job = { cluster, name, since: time, deadline: time + 10_000 };
      queue.push(job);
      return job;
    },
  };
}

describe('the queue of reviews', () => {
  it('clusters take turns', () => {
    const { queue, push } = queueOf(9);
    for (const name of ['a1', 'a2', 'a3', 'b1', 'b2']) push(name.charAt(0), name);
    expect(Array.from({ length: 6 }, () => queue.take()?.name)).toEqual(['a1', 'b1', 'a2', 'b2', 'a3', undefined]);
  });

  it('a cluster at its share waits, and others are served', () => {
    const { queue, push } = queueOf(1);
    for (const name of ['a1', 'a2', 'b1']) push(name.charAt(0), name);
    expect([queue.take()?.name, queue.take()?.name, queue.take()?.name]).toEqual(['a1', 'b1', undefined]);
    queue.done('a');
    expect(queue.take()?.name).toBe('a2');
  });

  it('a burst waits for its turn, however large it is', () => {
    const { queue, push, wait } = queueOf(9_999);
    const jobs = Array.from({ length: 3_000 }, (_, index) => push('a', String(index)));
    for (const job of jobs) {
      wait(2);
      expect(queue.take()).toBe(job);
    }
    expect(queue.size()).toBe(0);
  });

  it('jobs that are nearly late yield to the others, and are still served', () => {
    const { queue, push, wait } = queueOf(9);
    for (const name of ['oldest', 'old']) push('a', name);
    wait(9_000);
    for (const name of ['new', 'newest']) push('a', name);
    expect(Array.from({ length: 4 }, () => queue.take()?.name)).toEqual(['new', 'newest', 'old', 'oldest']);
  });

  it('only a job that waits can be removed', () => {
    const { queue, push } = queueOf(9);
    const [first, second] = [push('a', 'first'), push('a', 'second')];
    queue.take();
    expect([queue.remove(first), queue.remove(second), queue.size(), queue.take()]).toEqual([
      false,
      true,
      0,
      undefined,
    ]);
  });
});
