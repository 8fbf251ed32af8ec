/** A controller gives each Pod a new name, also each retry of a denied one. Their records count together, under the first name. */
import type { RequestRecord, Violation } from './records.ts';

/** k8s: the five characters that follow a `generateName` (apimachinery pkg/util/rand), and the minutes in the name of a CronJob's Job. */
const GENERATED_ENDS: ReadonlyMap<string, RegExp> = new Map([
  ['pods', /(?:-|^.{58})[bcdfghjklmnpqrstvwxz24-9]{5}$/],
  ['jobs.batch', /-\d{8}$/],
]);
/** So many characters of a workload's name are in each name that is generated for it. */
const KEPT_OF_NAME = 50;

type Named = Pick<RequestRecord, 'operation' | 'resource' | 'name' | 'workload'>;
type Quoted = Pick<Violation, 'name' | 'message' | 'byWorkload'>;

/** Whether the record is of a new object whose workload has generated its name. */
export function hasGeneratedName({ operation, resource, name = '', workload }: Named): boolean {
  if (operation !== 'CREATE') return false;

  const owner = workload?.slice(workload.indexOf('/') + 1);
  return (
    owner !== undefined &&
    name.startsWith(owner.slice(0, KEPT_OF_NAME)) &&
    GENERATED_ENDS.get(resource)?.test(name) === true
  );
}

/** The record under another name, also where its message quotes that. */
export function renamed<Record extends Quoted>(record: Record, name: string): Record {
  return { ...record, name, message: record.message.replaceAll(record.name ?? name, () => name) };
}

/** Equal for the records that count together. Those without `byWorkload` each stay under their own name. */
export function withoutGeneratedName<Record extends Quoted>(record: Record): Record {
  return record.byWorkload ? renamed(record, '*') : record;
}
