/** What the answer adds to a text: faults, the values of expressions behind them, and the values of their parts in a tooltip. */
import { type Extension, StateEffect, StateField, type Text } from '@codemirror/state';
import { Decoration, type DecorationSet, EditorView, hoverTooltip, WidgetType } from '@codemirror/view';
import type { DocumentProblem, ExpressionView, PartView } from '../answer.ts';

export interface EditorAnnotations {
  readonly problems: readonly DocumentProblem[];
  readonly values: readonly ExpressionView[];
}

/** Reads the parts of an expression, by its `id`. */
export type PartReader = (id: number) => Promise<readonly PartView[]>;

export const annotate = StateEffect.define<EditorAnnotations>();

interface Annotated extends EditorAnnotations {
  readonly decorations: DecorationSet;
}

const NOTHING: Annotated = { problems: [], values: [], decorations: Decoration.none };

const field = StateField.define<Annotated>({
  create: () => NOTHING,
  update(annotated, { effects, changes, docChanged, newDoc }) {
    const given = effects.find((effect) => effect.is(annotate))?.value as EditorAnnotations | undefined;
    if (given) return { ...given, decorations: decorationsOf(given, newDoc) };
    // Until the next answer, the marks move with the text. Their tooltips would be wrong.
    return docChanged ? { ...NOTHING, decorations: annotated.decorations.map(changes) } : annotated;
  },
  provide: (self) => EditorView.decorations.from(self, ({ decorations }) => decorations),
});

export function editorAnnotations(readParts: PartReader | undefined): Extension {
  const tooltip = hoverTooltip(
    async (view, at) => {
      const { problems, values } = view.state.field(field);
      const found = problems.filter(({ from, to }) => from <= at && at <= Math.max(to, from + 1));
      const expression = values.find(({ place }) => place && place.from <= at && at <= place.to);
      const part = expression && readParts && partAt(await readParts(expression.id), at);
      const notes = [...found.map(problemNote), ...(part ? [partNote(part)] : [])];
      if (notes.length === 0) return null;
      return {
        pos: at,
        above: true,
        create: () => {
          const dom = document.createElement('div');
          dom.append(...notes);
          return { dom };
        },
      };
    },
    { hideOnChange: true },
  );
  return [field, tooltip];
}

function decorationsOf({ problems, values }: EditorAnnotations, doc: Text): DecorationSet {
  const marks = problems.flatMap(({ from, to, severity }) => {
    const end = Math.min(Math.max(to, from + 1), doc.length);
    return from < end ? [Decoration.mark({ class: `cm-fault cm-fault-${severity}` }).range(from, end)] : [];
  });
  const widgets = values.flatMap((value) => {
    if (!value.place || value.place.to > doc.length) return [];
    return [Decoration.widget({ widget: new ValueWidget(value), side: 1 }).range(doc.lineAt(value.place.to).to)];
  });
  return Decoration.set([...marks, ...widgets], true);
}

/** The style cuts longer texts too. */
const VALUE_LENGTH = 100;

class ValueWidget extends WidgetType {
  readonly #text: string;
  readonly #tone: ExpressionView['tone'];

  constructor({ value, tone }: ExpressionView) {
    super();
    this.#text = value.length > VALUE_LENGTH ? `${value.slice(0, VALUE_LENGTH)}…` : value;
    this.#tone = tone;
  }

  override eq(other: ValueWidget): boolean {
    return other.#text === this.#text && other.#tone === this.#tone;
  }

  override toDOM(): HTMLElement {
    const element = document.createElement('span');
    element.className = `cm-value cm-value-${this.#tone}`;
    element.textContent = this.#text;
    return element;
  }
}

/** The innermost part whose name or operator is at a place. */
function partAt(parts: readonly PartView[], at: number): PartView | undefined {
  for (const part of parts) {
    const found =
      partAt(part.parts, at) ?? (part.place && part.place.from <= at && at <= part.place.to ? part : undefined);
    if (found) return found;
  }
  return undefined;
}

function problemNote({ message, help }: DocumentProblem): HTMLElement {
  const note = element('div', 'cm-note', message);
  if (help !== undefined) note.append(element('div', 'cm-note-detail', help));
  return note;
}

function partNote({ text, value = 'not needed', cost }: PartView): HTMLElement {
  const note = element('div', 'cm-note', '');
  note.append(
    element('code', '', `${text} = ${value}`),
    element('div', 'cm-note-detail', cost === undefined ? '' : `cost ${cost}`),
  );
  return note;
}

function element(name: string, className: string, text: string): HTMLElement {
  const made = document.createElement(name);
  made.className = className;
  made.textContent = text;
  return made;
}
