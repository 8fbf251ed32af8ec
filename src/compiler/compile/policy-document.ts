/** An object to compile, with the place of each of its values. `#compiler/manifest` loads them from files. */

import type { Manifest } from '#compiler/manifest';
import { POLICY_GROUP } from '#engine/kubernetes';

export type PolicyDocument = Manifest;

export function isPolicyDocument({ apiVersion, kind }: PolicyDocument): boolean {
  return apiVersion === `${POLICY_GROUP}/v1` && kind.endsWith('AdmissionPolicy');
}
