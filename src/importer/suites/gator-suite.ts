/**
 * Converts a Suite of `gator verify` to test cases. Its objects are tested as they are written (`raw: true`), without
 * the defaults of an API server.
 */

import { stringifyJson } from '#engine/values';
import type { Input, NoteDifference } from '../input.ts';
import { type ManifestFields, withoutEmptyFields } from '../native.ts';
import { type ImportedCase, isNamespace, namespaceFrom, type Suite } from './cases.ts';
import { goPatternToRegExp, type MessageAssertion } from './messages.ts';

/**
 * Converts the cases that are not skipped. A test belongs to the entry whose source equals its constraint file. A
 * case's `inventory` becomes its `namespaces` and `params`. Throws `Unsupported`.
 */
export async function gatorCases(document: Input, { entries, read, note }: Suite): Promise<readonly ImportedCase[]> {
  const cases: ImportedCase[] = [];
  const active = (list: Input): readonly Input[] => list.items().filter((item) => !item.at('skip').boolean(false));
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
      const params = others.filter((other) => !isNamespace(other)).map(({ value }) => value);

      const messages = assertions.items().flatMap((assertion) => messageAssertion(assertion, name.string(), note));
      if (assertions.items().some((assertion) => /^[1-9]/.test(String(assertion.at('violations').value))))
        note('a number of violations is tested as "at least one", because one validation joins several messages');

      const allowed = verdictOf(assertions.items());
      const test = {
        name: name.value,
        ...requestIn(given),
        raw: true,
        namespaces,
        params,
        expect: withoutEmptyFields({ allowed }),
      };
      if (allowed === undefined && messages.length === 0)
        note(`the case ${name.string()} is not converted: it asserts nothing`);
      else cases.push({ entry, test: withoutEmptyFields(test), messages: allowed ? [] : messages });
    }
  }

  return cases;
}

/** Whether an assertion asks for at least one violation, as it does by default. */
function wantsViolations(assertion: Input): boolean {
  return !/^(no|false|0)$/.test(String(assertion.at('violations').value));
}

/** Whether the request is allowed; `undefined` if the assertions only rule out some messages. */
function verdictOf(assertions: readonly Input[]): boolean | undefined {
  if (assertions.some(wantsViolations)) return false;
  return assertions.some((assertion) => assertion.at('message').isEmpty) ? true : undefined;
}

function messageAssertion(assertion: Input, name: string, note: NoteDifference): readonly MessageAssertion[] {
  const message = assertion.at('message');
  if (message.isEmpty) return [];
  const pattern = goPatternToRegExp(message);
  if (pattern !== undefined) return [{ pattern, isWanted: wantsViolations(assertion) }];
  note(`the case ${name} does not test its message: JavaScript cannot read the pattern \`${message.string()}\``);
  return [];
}

/** Returns the fields of a test for its object file, which holds either an object or a whole AdmissionReview. */
function requestIn(document: Input): ManifestFields {
  if (document.at('kind').value !== 'AdmissionReview') return { object: document.value };
  const { operation, object, oldObject, userInfo } = document.at('request').object();
  return { operation, object, oldObject: oldObject ?? (operation === 'UPDATE' ? object : undefined), user: userInfo };
}
