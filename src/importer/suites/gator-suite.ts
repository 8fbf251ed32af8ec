/** A Suite of `gator verify`. Its objects are tested as they are written, without the defaults of an API server. */

import { stringifyJson } from '#engine/values';
import type { Input, Note } from '../input.ts';
import { compact, type Fields } from '../native.ts';
import { type ImportedCase, isNamespace, namespaceFrom, type Suite } from './cases.ts';
import { type MessageAssertion, patternOf } from './messages.ts';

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
      const namespaces = others.filter(isNamespace).map(namespaceFrom);
      const params = others.filter((one) => !isNamespace(one)).map(({ value }) => value);
      const messages = assertions.items().flatMap((one) => messageAssertion(one, name.string(), note));
      if (assertions.items().some((one) => /^[1-9]/.test(String(one.at('violations').value))))
        note('a number of violations is tested as "at least one", because one validation joins several messages');
      const allowed = verdictOf(assertions.items());
      const test = {
        name: name.value,
        ...requestIn(given),
        raw: true,
        namespaces,
        params,
        expect: compact({ allowed }),
      };
      if (allowed === undefined && messages.length === 0)
        note(`the case ${name.string()} is not converted: it asserts nothing`);
      else cases.push({ entry, test: compact(test), messages: allowed ? [] : messages });
    }
  }
  return cases;
}

function wantsViolations(assertion: Input): boolean {
  return !/^(no|false|0)$/.test(String(assertion.at('violations').value));
}

/** Whether the request is allowed; `undefined` if the assertions only rule out some messages. */
function verdictOf(assertions: readonly Input[]): boolean | undefined {
  if (assertions.some(wantsViolations)) return false;
  return assertions.some((one) => one.at('message').isEmpty) ? true : undefined;
}

function messageAssertion(assertion: Input, name: string, note: Note): readonly MessageAssertion[] {
  const message = assertion.at('message');
  if (message.isEmpty) return [];
  const pattern = patternOf(message);
  if (pattern !== undefined) return [{ pattern, isWanted: wantsViolations(assertion) }];
  note(`the case ${name} does not test its message: JavaScript cannot read the pattern \`${message.string()}\``);
  return [];
}

function requestIn(document: Input): Fields {
  if (document.at('kind').value !== 'AdmissionReview') return { object: document.value };
  const { operation, object, oldObject, userInfo } = document.at('request').object();
  return { operation, object, oldObject: oldObject ?? (operation === 'UPDATE' ? object : undefined), user: userInfo };
}
