/** Makes a workload of a Pod. */
import type { TemplateKind } from '#engine/kubernetes';
import { type JsonObject, objectAt } from '#engine/values';

/** Builds a Pod or a workload around the `metadata` and `spec` of a Pod. `metadata` is added to that of the object. */
export function wrapTemplate(
  { apiVersion, kind, templatePath }: TemplateKind,
  template: JsonObject,
  metadata: JsonObject,
): JsonObject {
  const body = templatePath.reduceRight((inner, field) => ({ [field]: inner }), template);
  const spec = { ...(kind === 'CronJob' && { schedule: '@daily' }), ...objectAt(body, 'spec') };
  return { apiVersion, kind, metadata: { ...objectAt(body, 'metadata'), ...metadata }, spec };
}
