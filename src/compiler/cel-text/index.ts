/** Writes CEL: its constructs, its literals, and line breaks. All parts that generate CEL from trees or data use this. */
export { bracketed, type Doc, flatText, layOut } from './layout.ts';
export {
  GLOB_QUOTING,
  literalDoc,
  literalText,
  mapEntriesOf,
  PORTABLE,
  READABLE,
  singleQuoted,
  UNTYPED,
} from './literal.ts';
export {
  callDoc,
  fieldDoc,
  hasDoc,
  indexDoc,
  LEVELS,
  listDoc,
  loopDoc,
  mapDoc,
  methodDoc,
  operatorDoc,
  operatorLevel,
  parenthesisedDoc,
} from './syntax.ts';
