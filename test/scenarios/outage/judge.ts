/** Holds what `status` and `check --outage` say of an outage against what happens to each request. */
import { labelsOf } from '#engine/kubernetes';
import { outageText } from '#fleet/report/status-words.ts';
import { selects } from './teams.ts';

/** The bindings that object to a request, by the team's own description. */
function objecting(bindings, { namespace, pod }) {
  return bindings.filter((binding) => selects(binding, labelsOf(namespace)) && binding.objectsTo(pod));
}

/** `refused`, `admitted`, or `either` if the status says that compliant requests can be refused too. */
function predicted({ outage, failClosed }, { mutations, denials }, request) {
  if (!outage) return failClosed ? 'either' : 'admitted';

  const closed = [...outage.refusesViolators, ...(outage.refusesUnpatched ?? []), ...outage.refusesAll];
  if (objecting([...mutations, ...denials], request).some(({ name }) => closed.includes(name))) return 'refused';
  return outage.refusesAll.length > 0 ? 'either' : 'admitted';
}

/** How many Deny bindings the row of the cluster claims to hold. */
function claimedToHold(status, total) {
  const row = outageText(status);
  const counted = /(\d+) of \d+ Deny bindings? holds?/.exec(row);
  if (counted) return Number(counted[1]);
  return row.startsWith('refuses') ? total : 0;
}

/**
 * The false statements. Each of `results` has a `request`, its `outcome` (`admitted`, `refused` or `timed out`), and
 * whether the function would have admitted it. `rehearsed` are the names of the Pods that `check --outage` lists.
 */
export function falseStatements({ status, revision, results, rehearsed }) {
  const warned = (code) => status.outageWarnings?.some((warning) => warning.code === code) === true;
  const findings = [];

  for (const { request, outcome, isAdmittedUsually } of results) {
    const { name } = request.pod.metadata;
    const expected = predicted(status, revision, request);

    if (outcome === 'timed out') {
      if (!warned('timeouts-add-up')) findings.push(`${name} timed out, and the status does not warn of that`);
      continue;
    }
    if (expected !== 'either' && expected !== outcome) findings.push(`${name} was ${outcome}, against the status`);

    const isSurprise = isAdmittedUsually && outcome === 'refused';
    if (rehearsed && isSurprise !== rehearsed.includes(name))
      findings.push(`${name} was ${outcome}, against \`check --outage\``);
    if (isSurprise && !status.connection.failClosed && !['depends-on-patch', 'depends-on-patch-unknown'].some(warned))
      findings.push(`${name} complies through a patch and was refused, and the status does not warn of that`);
  }

  const admitted = results.filter(({ outcome }) => outcome === 'admitted');
  const skipped = new Set(admitted.flatMap(({ request }) => objecting(revision.denials, request)));
  const total = revision.denials.length;
  if (claimedToHold(status, total) > total - skipped.size)
    findings.push(`the row says "${outageText(status)}", but ${skipped.size} of ${total} Deny bindings were skipped`);

  return findings;
}
