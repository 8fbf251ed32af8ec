/** Plays a situation: reads its texts, has them judged, and presents the result. */

import { reportCopy } from '#authoring/check/results.ts';
import type { Manifest } from '#compiler/manifest';
import { allPolicies } from '#engine/policy';
import type { PartView, Played, SavedTest } from './answer.ts';
import { type ConsoleCluster, describeConsoleCluster } from './cluster.ts';
import { judgeRequest } from './judge-request.ts';
import { viewer } from './policy-views.ts';
import { readRequest } from './read-request.ts';
import { requestView } from './request-view.ts';
import type { FleetSituation } from './situation.ts';
import { saveAsTest } from './test-text.ts';

export interface Player {
  play(situation: FleetSituation): Promise<Played>;
  /** The parts of an expression of the last answer, by its `id`. */
  parts(id: number): readonly PartView[];
  /** The last answer as a test that expects it. */
  test(): Promise<SavedTest>;
}

const NO_TEST: SavedTest = { obstacle: 'No test was saved, because the policies have not decided this request.' };

/** A player remembers what it compiled: most changes are to the object. */
export function createPlayer(): Player {
  let known: { readonly situation: FleetSituation; readonly cluster: ConsoleCluster } | undefined;
  let views = viewer([]);
  let test = async (): Promise<SavedTest> => NO_TEST;

  return {
    async play(situation) {
      if (!known || !hasSameCluster(known.situation, situation))
        known = { situation, cluster: describeConsoleCluster(situation) };
      const { documents, policies } = known.cluster;
      const problems = [...known.cluster.problems];
      const request = readRequest(situation, problems);

      views = viewer(documents);
      test = async () => NO_TEST;
      if (!policies || !request) return { problems, answer: { kind: 'faulty' } };
      if (allPolicies(policies.compiled).length === 0)
        return { problems, answer: { kind: 'no-policy', isForeign: documents.some(isOfOtherEngine) } };

      const judgement = await judgeRequest(request, situation, documents, policies, problems);
      test = () => saveAsTest(judgement, policies, situation);
      const objects = judgement.objects.map(({ result, requests }) => ({
        result: reportCopy(result),
        requests: requests.map((judged) => requestView(judged, result, policies.engine, views)),
      }));
      return { problems, answer: { kind: 'judged', objects } };
    },
    parts: (id) => views.parts(id),
    test: () => test(),
  };
}

function isOfOtherEngine({ apiVersion }: Manifest): boolean {
  return /(?:^|\.)(?:kyverno\.io|gatekeeper\.sh)\//.test(apiVersion);
}

function hasSameCluster(one: FleetSituation, other: FleetSituation): boolean {
  return one.cluster === other.cluster && one.kubernetes === other.kubernetes && one.view === other.view;
}
