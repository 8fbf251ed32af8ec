/** Finds out which violations have an object to try. The function records names only, so the cluster must have it. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { ObjectViolation } from '#fleet/report';
import { lookUpObject } from './console-client.ts';

/**
 * Asks the clusters for the objects of the violations, and returns a test that is true for those found so far.
 *
 * Each look-up runs kubectl, so they go one at a time from the top, and no object is asked for twice. After a failure,
 * that cluster is not asked for that resource again: an unreachable one would cost a timeout for each row.
 */
export function useStoredObjects(violations: readonly ObjectViolation[]): (violation: ObjectViolation) => boolean {
  const [stored, setStored] = useState<ReadonlySet<string>>(new Set());
  const asked = useRef(new Set<string>()).current;
  const unreadable = useRef(new Set<string>()).current;

  useEffect(() => {
    let isCurrent = true;
    const lookUpAll = async (): Promise<void> => {
      for (const violation of violations) {
        if (!isCurrent) return;
        const [key, list] = [objectKey(violation), `${violation.cluster} ${violation.resource}`];
        if (asked.has(key) || unreadable.has(list)) continue;

        asked.add(key);
        const presence = await lookUpObject(violation).catch(() => 'unreadable');
        if (presence === 'unreadable') unreadable.add(list);
        if (presence === 'stored') setStored((keys) => new Set(keys).add(key));
      }
    };
    void lookUpAll();
    return () => {
      isCurrent = false;
    };
  }, [violations.map(objectKey).join()]);

  return (violation) => stored.has(objectKey(violation));
}

function objectKey({ cluster, resource, namespace, name }: ObjectViolation): string {
  return JSON.stringify([cluster, resource, namespace, name]);
}
