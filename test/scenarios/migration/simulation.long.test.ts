/**
 * Follows the printed steps of a move while everything around it changes. After each event, each violator is denied by
 * some engine, or the last output has named its original.
 */
import { readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { random } from '../../support/random.ts';
import { RUNS_ALL } from '../../support/runs-all.ts';
import {
  createMove,
  deniedByKyverno,
  exceptionFrom,
  forbidding,
  GENERATES,
  policyOf,
  READS_STAGES,
  reformat,
  stages,
  withSpec,
} from './world.ts';

const originals = () => [policyOf('team'), policyOf('platform', forbidding('tier'), forbidding('zone'), GENERATES)];

/** These matter most while Kyverno still has its policies, so each story begins with one. */
const OPENINGS = ['lower', 'format', 'moveFiles', 'renameRule', 'changeConfigMap'];
const STORIES = Array.from({ length: RUNS_ALL ? 15 : 5 }, (_, index) => [index + 1, OPENINGS[index % OPENINGS.length]]);

it.each(STORIES)('seed %d, from %s', async (seed, opening) => {
  const { pick } = random(seed);
  const clusters = {
    dev: originals(),
    eu: [...originals(), exceptionFrom('team')],
    us: [...originals(), policyOf('cost'), policyOf('stage', READS_STAGES), stages()],
  };
  /** What each cluster would have if nobody had begun to move. */
  const wanted = structuredClone(clusters);
  const move = createMove(clusters, {}, [stages()]);
  /** For each cluster: what the last `sync` or `doctor`, and each rollback since, has said is not enforced. */
  const told = {};

  /** The team can change a policy only while Kyverno enforces it. */
  const change = (cluster, edit) => {
    if (deniedByKyverno(clusters[cluster]).some(({ policy }) => policy === 'team'))
      for (const side of [clusters, wanted]) side[cluster] = edit(side[cluster]);
  };
  const without = (objects, name) => objects.filter(({ metadata }) => metadata.name !== name);
  const doctor = async (cluster) => {
    const { warnings } = await move.doctor(cluster);
    told[cluster] = warnings.flatMap(({ code, message }) => (code === 'original-unenforced' ? message : [])).join('\n');
  };
  const sync = async () => {
    await move.sync();
    for (const cluster of Object.keys(clusters)) await doctor(cluster);
  };

  const events = {
    sync,
    doctor,
    cutOver: move.cutOver,
    import: () => move.runImport({ isOffline: pick([false, false, true]), warn: pick([false, false, false, true]) }),
    async switch(cluster) {
      await move.runImport();
      await sync();
      await move.cutOver(cluster);
    },
    tighten(cluster) {
      const values = ['bad', pick(['worse', 'worst'])];
      change(cluster, (objects) => [...without(objects, 'team'), policyOf('team', forbidding('team', values))]);
    },
    except(cluster) {
      const labels = pick([undefined, { 'cleanup.kyverno.io/ttl': '2099-01-01' }]);
      change(cluster, (objects) => [...without(objects, 'from-team'), exceptionFrom('team', labels)]);
    },
    endException: (cluster) => change(cluster, (objects) => without(objects, 'from-team')),
    edit() {
      const files = readdirSync(move.out, { recursive: true }).filter((name) => /(?:binding|policy)\.yaml$/.test(name));
      const file = join(move.out, pick(files.sort()));
      writeFileSync(file, readFileSync(file, 'utf8').replace('[Deny]', '[Audit]').replace('"bad"', '"other"'));
    },
    async lower(cluster) {
      await move.runImport();
      await sync();

      const fields = pick([{ validationFailureAction: 'Audit' }, { admission: false }]);
      clusters[cluster] = clusters[cluster].map((object) =>
        ['team', 'platform'].includes(object.metadata.name) ? withSpec(object, fields) : object,
      );
      await move.runImport();
      await sync();
    },
    async format() {
      const editedFiles = async () => (await move.runImport()).match(/\S+ was edited/g);
      const before = await editedFiles();
      reformat(move.out);
      expect(await editedFiles()).toEqual(before);
    },
    async moveFiles(cluster) {
      for (const name of readdirSync(move.out).filter((folder) => folder === 'team-team'))
        renameSync(join(move.out, name), join(move.out, 'ours'));
      events.tighten(cluster);
      await move.runImport();
      await sync();

      const bound = move.viewIn(cluster).validating.filter(({ bindings }) => bindings.length > 0);
      expect(bound.filter(({ name }) => name.startsWith('team-team')).length).toBeLessThan(2);
    },
    async renameRule(cluster) {
      const name = `new${story.length}`;
      clusters[cluster].push(withSpec(policyOf(name), { validationFailureAction: 'Audit' }));
      await move.runImport();

      for (const side of [clusters, wanted])
        side[cluster] = [...without(side[cluster], name), policyOf(name, { ...forbidding(name), name: 'renamed' })];
      await events.switch(cluster);
      expect(await move.denies(cluster, { rule: name })).toBe(true);
    },
    async changeConfigMap() {
      if (!deniedByKyverno(clusters.us).some(({ policy }) => policy === 'stage')) return;

      for (const side of [clusters, wanted]) side.us = [...without(side.us, 'stages'), stages('worse')];
      await events.switch('us');
    },
    join() {
      if (!clusters.late) for (const side of [clusters, wanted]) side.late = originals();
    },
    async rollBack() {
      const warning = await move.rollBack();
      for (const cluster of Object.keys(clusters)) if (warning?.match(`\\b${cluster}\\b`)) told[cluster] += warning;
    },
    async restore(cluster) {
      // The guide says to update the folder first, or older originals would replace newer ones.
      await move.runImport();
      await doctor(cluster);
      move.kubectl(told[cluster]);
      await doctor(cluster);
      expect(told[cluster]).toBe('');
    },
  };

  await move.runImport({ warn: true });
  await sync();
  const story = [];
  const seen = new Set();
  for (let count = 0; count < (RUNS_ALL ? 30 : 16); count++) {
    const event = count === 0 ? opening : pick([...Object.keys(events), 'switch', 'rollBack']);
    const cluster = pick(Object.keys(clusters));
    story.push(`${event} ${cluster}`);
    await events[event](cluster);

    for (const name of Object.keys(clusters)) {
      const byKyverno = deniedByKyverno(clusters[name]).map((violator) => JSON.stringify(violator));
      for (const violator of deniedByKyverno(wanted[name])) {
        if (byKyverno.includes(JSON.stringify(violator))) continue;

        const isDenied = await move.denies(name, violator);
        seen.add(isDenied ? 'denied by postern alone' : 'admitted');
        const situation = `${name} admits ${JSON.stringify(violator)} after ${story.join(', ')}`;
        if (!isDenied) expect(told[name], situation).toContain(`ClusterPolicy ${violator.policy}`);
      }
    }
  }
  expect(seen).toContain('denied by postern alone');
});
