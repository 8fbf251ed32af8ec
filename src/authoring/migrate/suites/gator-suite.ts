/** A Suite of `gator verify`. Its objects are tested as they are written, without the defaults of an API server. */

import { stringifyJson } from '#engine/values';
import type { Input } from '../input.ts';
import { compact, type Fields } from '../native.ts';
import { type ImportedCase, namespaceObject, type Suite } from './cases.ts';

export async function gatorCases(document: Input, { entries, read, note }: Suite): Promise<readonly ImportedCase[]> {
  const cases: ImportedCase[] = [];
  const active = (list: Input): readonly Input[] => list.items().filter((one) => !one.at('skip').boolean(false));
  for (const test of active(document.at('tests'))) {
    const [constraint] = await read(test.at('constraint'));
    const entry = entries.find(
      ({ source, policies }) =>
        policies.length > 0 && stringifyJson(source.value) === stringifyJson(constraint?.value ?? null),
    );
    if (!entry || test.at('expansion').isGiven) {
      note(
        `the test ${test.at('name').string()} is not converted: its ${entry ? 'expansion' : 'constraint'} is not imported`,
      );
      continue;
    }
    for (const item of active(test.at('cases'))) {
      const { name, object, assertions, inventory } = item.fields(
        ['name', 'object', 'assertions', 'inventory'],
        ['skip'],
      );
      const [given = object.refuse('expected an object')] = await read(object);
      const others = (await Promise.all(inventory.items().map(read))).flat();
      const namespaces = others
        .filter((one) => one.at('kind').value === 'Namespace')
        .map((one) =>
          namespaceObject(
            one.at('metadata', 'name').string(),
            one.at('metadata', 'labels').object(),
            one.at('metadata', 'annotations').object(),
          ),
        );
      const params = others.filter((one) => one.at('kind').value !== 'Namespace').map(({ value }) => value);
      const allowed = assertions.items().every((one) => /^(no|false|0)$/.test(String(one.at('violations').value)));
      if (allowed && assertions.items().every((one) => one.at('message').isGiven))
        note(`the case ${name.string()} is not converted: it asserts no verdict`);
      else
        cases.push({
          entry,
          test: compact({ name: name.value, ...requestIn(given), raw: true, namespaces, params, expect: { allowed } }),
        });
    }
  }
  return cases;
}

function requestIn(document: Input): Fields {
  if (document.at('kind').value !== 'AdmissionReview') return { object: document.value };
  const { operation, object, oldObject, userInfo } = document.at('request').object();
  return { operation, object, oldObject: oldObject ?? (operation === 'UPDATE' ? object : undefined), user: userInfo };
}
