import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { createIntake } from '#authoring/intake';
import { builtinNative } from '#engine/kubernetes/types/author.ts';
import { DEPENDING_DEFAULTS } from '#engine/kubernetes/types/depending-defaults.ts';
import type { JsonObject } from '#engine/values';
import { loadCases, runCase } from '../../conformance/intake.ts';

/** Known differences: the time of a taint, the schemas in CustomResourceDefinitions. */
const KNOWN = new Set(['ResourceSlice', 'CustomResourceDefinition']);

function readVectors(name: string) {
  const file = new URL(`../../vectors/intake/${name}.jsonl.gz`, import.meta.url);
  return loadCases(gunzipSync(readFileSync(file)).toString('utf8'));
}

it('random objects of all built-in kinds become what the API server handed to admission', () => {
  const rows = readVectors('random');
  expect(rows.length).toBeGreaterThan(2_000);
  const failing = rows.filter((row) => runCase(row).length > 0);
  expect(failing.filter(({ manifest }) => !KNOWN.has(String(manifest['kind'])))).toEqual([]);
  expect(failing.length).toBeLessThan(rows.length / 100);
});

it('a Pod with resources of its own gets what its containers need together', () => {
  const rows = readVectors('pod-resources');
  expect(rows.length).toBe(300);
  expect(rows.flatMap((row) => runCase(row))).toEqual([]);
});

it('custom resources of random schemas become what the API server handed to admission', () => {
  const rows = readVectors('custom-resources');
  expect(rows.filter(({ validate }) => validate).length).toBeGreaterThan(500);
  expect(rows.filter(({ mutate }) => !mutate).length).toBeGreaterThan(10);
  expect(rows.flatMap((row) => runCase(row).map((difference) => ({ id: row.id, ...difference })))).toEqual([]);
});

it.each(['1.36', '1.37', '1.38'] as const)(
  'each default of Kubernetes %s that depends on something has a rule',
  (version) => {
    const covered = new Set([...DEPENDING_DEFAULTS.values()].flatMap(({ sets }) => sets));
    const found = builtinNative(version).types.flatMap((type) =>
      typeof type === 'object' && 'c' in type ? (type.c ?? []).map((field) => `${type.g}.${field}`) : [],
    );
    expect(found.length).toBeGreaterThan(30);
    expect(
      [...new Set(found)].filter((name) => !covered.has(name) && !name.endsWith('.DeviceTaint.timeAdded')),
    ).toEqual([]);
  },
);

describe('a custom resource', () => {
  const definition: JsonObject = {
    kind: 'CustomResourceDefinition',
    spec: {
      group: 'example.com',
      names: { kind: 'Widget', plural: 'widgets' },
      versions: [
        {
          name: 'v1',
          schema: {
            openAPIV3Schema: {
              type: 'object',
              properties: {
                spec: {
                  type: 'object',
                  properties: {
                    size: { type: 'integer', default: 3 },
                    free: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
                    tags: { type: 'object', additionalProperties: { type: 'string' } },
                  },
                },
              },
            },
          },
        },
      ],
    },
  };
  const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'a' } };

  it('without a definition keeps its fields, but not the nulls in its metadata', () => {
    const manifest = { ...widget, metadata: { name: 'a', labels: null }, spec: { owner: null } };
    expect(createIntake('1.36').create(manifest, '').object).toEqual({ ...widget, spec: { owner: null } });
  });

  it('loses unknown fields and gets the defaults of its definition', () => {
    const spec = { free: { x: 1 }, tags: { a: 'b' }, wrong: 1 };
    expect(createIntake('1.36', { definitions: [definition] }).create({ ...widget, spec, wrong: 1 }, 'shop')).toEqual({
      warnings: [],
      object: {
        ...widget,
        metadata: { name: 'a', namespace: 'shop' },
        spec: { size: 3, free: { x: 1 }, tags: { a: 'b' } },
      },
    });
  });
});

it('each object has its own uid, and keeps it when it changes', () => {
  const uidOf = (kind, namespace, name, more = {}) =>
    createIntake('1.36').prepare({ apiVersion: 'v1', kind, metadata: { namespace, name }, ...more }).metadata.uid;
  const uids = [
    uidOf('ConfigMap', 'a', 'x'),
    uidOf('ConfigMap', 'a', 'y'),
    uidOf('ConfigMap', 'b', 'x'),
    uidOf('Secret', 'a', 'x'),
  ];
  expect(new Set(uids).size).toBe(4);
  expect(uidOf('ConfigMap', 'a', 'x', { data: { k: 'v' } })).toBe(uids[0]);
  expect(uids[0]).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-8[0-9a-f]{3}-[0-9a-f]{12}$/);
});
