/**
 * A CodeMirror editor for YAML with CEL. It lives in a shadow root: there, CodeMirror adds its styles in a way that a strict
 * content security policy allows.
 */
import {
  history,
  historyKeymap,
  indentLess,
  indentMore,
  standardKeymap,
  toggleLineComment,
} from '@codemirror/commands';
import { bracketMatching, HighlightStyle, indentService, indentUnit, syntaxHighlighting } from '@codemirror/language';
import { EditorState } from '@codemirror/state';
import { EditorView, highlightActiveLine, type KeyBinding, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { annotate, type EditorAnnotations, editorAnnotations, type PartReader } from './annotations.ts';
import { hangingIndent } from './hanging-indent.ts';
import { yamlWithCel } from './yaml-with-cel.ts';

export interface EditorOptions {
  readonly text: string;
  /** The editor's name for screen readers. */
  readonly label: string;
  readonly onChange: (text: string) => void;
  /** Reads the values of an expression's parts, for the one under the pointer. */
  readonly readParts?: PartReader;
}

export interface Editor {
  /** Replaces the whole text. `onChange` is not called. */
  setText(text: string): void;
  annotate(annotations: EditorAnnotations): void;
  /** Selects a range and moves the focus there. */
  select(from: number, to: number): void;
  destroy(): void;
}

export function createEditor(host: HTMLElement, { text, label, onChange, readParts }: EditorOptions): Editor {
  const root = host.shadowRoot ?? host.attachShadow({ mode: 'open' });
  let isSilent = false;
  const view = new EditorView({
    root,
    parent: root,
    state: EditorState.create({
      doc: text,
      extensions: [
        lineNumbers(),
        history(),
        highlightActiveLine(),
        bracketMatching(),
        EditorView.lineWrapping,
        hangingIndent,
        yamlWithCel,
        syntaxHighlighting(COLOURS),
        indentUnit.of('  '),
        indentService.of(({ state }, at) => indentationAfter(state, at)),
        editorAnnotations(readParts),
        keymap.of([...KEYS, ...standardKeymap, ...historyKeymap]),
        EditorView.contentAttributes.of({ 'aria-label': label, spellcheck: 'false', autocapitalize: 'off' }),
        EditorView.updateListener.of(({ docChanged, state }) => {
          if (docChanged && !isSilent) onChange(state.doc.toString());
        }),
        THEME,
      ],
    }),
  });
  return {
    setText(next) {
      if (next === view.state.doc.toString()) return;
      isSilent = true;
      view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert: next }, selection: { anchor: 0 } });
      view.scrollDOM.scrollTop = 0;
      isSilent = false;
    },
    annotate: (given) => view.dispatch({ effects: annotate.of(given) }),
    select(from, to) {
      const { length } = view.state.doc;
      const selection = { anchor: Math.min(from, length), head: Math.min(to, length) };
      view.dispatch({ selection, effects: EditorView.scrollIntoView(selection.anchor, { y: 'center' }) });
      view.focus();
    },
    destroy: () => view.destroy(),
  };
}

/** The tabulator moves to the next field of the page, as everywhere. */
const KEYS: readonly KeyBinding[] = [
  { key: 'Mod-]', run: indentMore },
  { key: 'Mod-[', run: indentLess },
  { key: 'Mod-/', run: toggleLineComment },
];

/** A new line begins where the one before it does; after `key:` it is deeper. */
function indentationAfter(state: EditorState, at: number): number {
  const { text, from } = state.doc.lineAt(at);
  const before = text.slice(0, at - from);
  const indentation = /^\s*/.exec(before)?.[0].length ?? 0;
  return /:\s*(?:[|>][-+]?)?\s*$/.test(before) ? indentation + (/^\s*- /.test(before) ? 4 : 2) : indentation;
}

const COLOURS = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--code-key)' },
  { tag: [tags.string, tags.atom, tags.number], color: 'var(--code-value)' },
  { tag: tags.comment, color: 'var(--code-comment)', fontStyle: 'italic' },
  { tag: [tags.punctuation, tags.bracket, tags.meta, tags.labelName], color: 'var(--code-mark)' },
  { tag: [tags.variableName, tags.keyword], color: 'var(--code-root)' },
  { tag: tags.function(tags.variableName), color: 'var(--code-function)' },
  { tag: [tags.name, tags.operator], color: 'var(--text)' },
]);

const THEME = EditorView.theme({
  '&': { height: '100%', backgroundColor: 'transparent', color: 'var(--text)', fontSize: 'var(--code-size)' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { fontFamily: 'var(--mono)', lineHeight: '1.55', overflow: 'auto' },
  '.cm-content': { minWidth: 0, padding: '10px 0 24px', caretColor: 'var(--accent)' },
  '.cm-line': { padding: '0 16px 0 8px' },
  '.cm-gutters': { backgroundColor: 'transparent', border: 'none', color: 'var(--faint)' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '38px', padding: '0 6px 0 8px' },
  '.cm-activeLine': { backgroundColor: 'transparent' },
  '&.cm-focused .cm-activeLine': { backgroundColor: 'var(--line)' },
  '.cm-content ::selection': { backgroundColor: 'var(--selection)' },
  '&.cm-focused .cm-matchingBracket': { backgroundColor: 'var(--selection)' },
  '.cm-fault': {
    textDecoration: 'underline wavy var(--bad)',
    textDecorationSkipInk: 'none',
    textUnderlineOffset: '3px',
  },
  '.cm-fault-warning': { textDecorationColor: 'var(--warn)' },
  '.cm-value': {
    display: 'inline-block',
    maxWidth: '36ch',
    marginLeft: '12px',
    overflow: 'hidden',
    textIndent: '0',
    textOverflow: 'ellipsis',
    verticalAlign: 'bottom',
    whiteSpace: 'nowrap',
    padding: '0 6px',
    borderRadius: '4px',
    fontSize: '0.9em',
    color: 'var(--muted)',
    backgroundColor: 'var(--line)',
  },
  '.cm-value-bad': { color: 'var(--bad)', backgroundColor: 'var(--bad-soft)' },
  '.cm-value-good': { color: 'var(--good)', backgroundColor: 'var(--good-soft)' },
  '.cm-tooltip': {
    maxWidth: 'min(560px, 90vw)',
    border: '1px solid var(--border)',
    borderRadius: '8px',
    backgroundColor: 'var(--raised)',
    color: 'var(--text)',
    boxShadow: 'var(--shadow)',
    fontSize: '13px',
  },
  '.cm-note': { padding: '8px 12px', lineHeight: '1.45' },
  '.cm-note + .cm-note': { borderTop: '1px solid var(--border)' },
  '.cm-note code': { fontFamily: 'var(--mono)', fontSize: '12px', overflowWrap: 'anywhere' },
  '.cm-note-detail': { color: 'var(--muted)', marginTop: '2px' },
});
