/** Why nothing of a kind can have a name. */
import { dns1123Label, dns1123Subdomain, type FieldPath, pathSegmentName } from '#engine/kubernetes';

export type NameFault = readonly [path: FieldPath, message: string, help: string];

/** k8s: the names of these kinds only have to fit into a path. */
const FREE_NAMES =
  /^(?:(?:Cluster)?Role(?:Binding)?|APIService|CertificateSigningRequest|ClusterTrustBundle|CSIDriver|Event|IPAddress|PodDisruptionBudget)$/;

const IS_LABEL = /^(?:[Nn]amespace|container)$/;

/** `what` is a kind, `namespace`, `container` or `cluster`. `example` makes a name from what is written. */
export function findNameFaults(
  what: string,
  name: string,
  path: FieldPath,
  example = (text: string) => text,
): readonly NameFault[] {
  const rules = IS_LABEL.test(what) ? dns1123Label : FREE_NAMES.test(what) ? pathSegmentName : dns1123Subdomain;
  const check = (text: string): readonly string[] => rules(example(text));
  const [rule] = check(name);
  if (rule === undefined) return [];

  const near = name.toLowerCase().replaceAll('_', '-').replace(/^.*\//, '');
  const help =
    check(near).length === 0
      ? `did you mean \`${near}\`?`
      : name.includes(',')
        ? 'write one name for each item of the list'
        : rule;
  return [[path, `no ${what} can be named \`${name}\``, help]];
}
