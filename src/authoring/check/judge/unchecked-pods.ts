/** Recognises the custom objects that probably lead to Pods which `check` cannot predict, such as a SparkApplication. */
import { customPodTemplates, dependentsOf } from '#authoring/simulate';
import { apiGroupOf, hasGoTypes } from '#engine/kubernetes';
import { isList, isObject, type Json, type JsonObject, objectsAt, stringAt } from '#engine/values';

/** The groups of policy engines, with their subgroups. Their objects describe containers, and create none. */
const POLICY_GROUPS =
  /(?:^|\.)(?:kyverno\.io|gatekeeper\.sh|kubewarden\.io|jspolicy\.com|postern\.dev|policy\.open-cluster-management\.io)$/;

/** Lists that can hold containers under another name: Spark's `sidecars`, Tekton's `steps`, a Workflow's `templates`. */
const OTHER_LISTS: readonly string[] = ['initContainers', 'sidecars', 'steps', 'templates'];

/** Whether an object is of a custom kind and has a list of containers, although no Pod is simulated for it. */
export function hasUncheckedPods(object: JsonObject): boolean {
  const group = apiGroupOf(stringAt(object, 'apiVersion'));
  if (hasGoTypes(group) || POLICY_GROUPS.test(group) || group === 'apiextensions.k8s.io') return false;
  if (customPodTemplates(object).length > 0 || dependentsOf(object).length > 0) return false;

  const { status: _, metadata: __, ...content } = object;
  return listsContainers(content);
}

function listsContainers(value: Json): boolean {
  if (isList(value)) return value.some(listsContainers);
  if (!isObject(value)) return false;

  const hasOwnList =
    objectsAt(value, 'containers').length > 0 || OTHER_LISTS.some((field) => objectsAt(value, field).some(hasImage));
  return hasOwnList || Object.values(value).some(listsContainers);
}

/** A template of a Workflow has its image one level down. */
function hasImage(item: JsonObject): boolean {
  return [item, item['container'], item['script']].some((container) => stringAt(container, 'image') !== '');
}
