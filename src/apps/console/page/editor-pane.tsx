/** An editor with the problems of its text below it. */
import { useEffect, useRef } from 'preact/hooks';
import type { DocumentProblem, DocumentRange, ExpressionView } from '../answer.ts';
import type { PartReader } from '../editor/annotations.ts';
import { createEditor, type Editor } from '../editor/editor.ts';

export interface EditorPaneProps {
  readonly label: string;
  /** The text at first, and after each change of `revision`. In between, the editor has the newest text. */
  readonly text: string;
  readonly revision: number;
  readonly onText: (text: string) => void;
  readonly problems: readonly DocumentProblem[];
  readonly values?: readonly ExpressionView[];
  readonly readParts?: PartReader;
  /** A new object selects its range. */
  readonly selected?: DocumentRange | undefined;
}

const NO_VALUES: readonly ExpressionView[] = [];

export function EditorPane({
  label,
  text,
  revision,
  onText,
  problems,
  values = NO_VALUES,
  readParts,
  selected,
}: EditorPaneProps) {
  const host = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor>(undefined);
  const change = useRef(onText);
  change.current = onText;

  useEffect(() => {
    if (!host.current) return undefined;
    const options = { text, label, onChange: (next: string) => change.current(next) };
    const made = createEditor(host.current, { ...options, ...(readParts ? { readParts } : {}) });
    editor.current = made;
    return () => made.destroy();
  }, []);
  useEffect(() => editor.current?.setText(text), [revision]);
  useEffect(() => editor.current?.annotate({ problems, values }), [problems, values]);
  useEffect(() => {
    if (selected) editor.current?.select(selected.from, selected.to);
  }, [selected]);

  return (
    <>
      <div class="editor" ref={host} />
      {problems.length > 0 && (
        <ul class="problems" aria-label={`Problems of: ${label}`}>
          {problems.map((problem) => (
            <li key={`${problem.from} ${problem.message}`}>
              <button type="button" onClick={() => editor.current?.select(problem.from, problem.to)}>
                <span class={`dot ${problem.severity}`}>{problem.severity}</span>
                <span class="line">line {problem.line}</span>
                <span>
                  {problem.message}
                  {problem.help !== undefined && <span class="help"> {problem.help}</span>}
                </span>
              </button>
            </li>
          ))}
        </ul>
      )}
    </>
  );
}
