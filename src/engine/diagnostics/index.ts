export { type Diagnostic, type Edit, renderDiagnostic } from './diagnostic.ts';
export { InputError } from './input-error.ts';
export { helpForInvisible, INVISIBLE_CHARACTER, meantByInvisible, nameOfInvisible } from './invisible.ts';
export { lineOf, position, type Source, type Span, spanAt } from './source.ts';
