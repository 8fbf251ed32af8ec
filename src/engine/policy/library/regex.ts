/** Kubernetes' CEL library for regular expressions: `find` and `findAll`. */
import {
  CelError,
  cachingRegexpCompiler,
  compileRegexp,
  isInt,
  type Library,
  type Overload,
  type Regexp,
  TextList,
  underlyingValue,
  type Value,
} from '#engine/cel/runtime.ts';
import type { Int, Work } from '#engine/values';

type Search = (regexp: Regexp, work: Work, text: string, limit?: Int) => Value;

const find: Search = (regexp, work, text) => regexp.find(text, work);
const findAll: Search = (regexp, work, text, limit = -1) => TextList.holding(regexp.findAll(text, Number(limit), work));

/** A search with a pattern that is not a constant. k8s: only the error of such a pattern has a prefix. */
function search(searchIn: Search, compile = compileRegexp): Overload['run'] {
  return function (text: string, pattern: string, limit?: Int) {
    const regexp = compile(pattern, this);
    return 'error' in regexp ? new CelError(`Illegal regex: ${regexp.error}`) : searchIn(regexp, this, text, limit);
  };
}

/**
 * A constant pattern is compiled once; an invalid one is an error of the whole program. k8s: such a call does not check the
 * types of its arguments first, so that its error has no details.
 */
function precompiled(searchIn: Search): NonNullable<Overload['specialize']> {
  return ([, pattern], work) => {
    if (typeof pattern !== 'string') return search(searchIn, cachingRegexpCompiler());
    const regexp = compileRegexp(pattern, work);
    if ('error' in regexp) return new CelError(regexp.error);
    return function (target: Value, _pattern: Value, givenLimit: Value = -1) {
      const text = underlyingValue(target);
      const limit = underlyingValue(givenLimit);
      const fits = typeof text === 'string' && isInt(limit);
      return fits ? searchIn(regexp, this, text, limit) : new CelError('no such overload');
    };
  };
}

/** API server: pkg/cel/library/regex.go. */
export const regex: Library = {
  name: 'kubernetes.regex',
  overloads: [
    {
      name: 'find',
      id: 'string_find_string',
      signature: 'string.(string) -> string',
      run: search(find),
      specialize: precompiled(find),
      replacedByPattern: true,
      scans: true,
    },
    {
      name: 'findAll',
      id: 'string_find_all_string',
      signature: 'string.(string) -> list<string>',
      run: search(findAll),
      specialize: precompiled(findAll),
      replacedByPattern: true,
      scans: true,
    },
    {
      name: 'findAll',
      id: 'string_find_all_string_int',
      signature: 'string.(string, int) -> list<string>',
      run: search(findAll),
      specialize: precompiled(findAll),
      replacedByPattern: true,
      scans: true,
    },
  ],
};
