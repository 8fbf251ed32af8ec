/** The policies that ship with postern, each with the requests of its tests. */
import { useEffect, useRef, useState } from 'preact/hooks';
import type { FleetSituation } from '../situation.ts';
import { EXAMPLES_URL } from './site.ts';

/** The file `examples.json`, which the build makes. */
export interface Example {
  readonly name: string;
  readonly category: string;
  readonly what: string;
  readonly cluster: string;
  readonly requests: readonly ExampleRequest[];
}

export interface ExampleRequest extends Pick<FleetSituation, 'object' | 'oldObject' | 'operation' | 'user' | 'groups'> {
  readonly name: string;
}

interface ExamplesProps {
  readonly onChoose: (example: Example) => void;
  readonly onClose: () => void;
}

/** A dialog; it loads the examples when it opens. */
export function Examples({ onChoose, onClose }: ExamplesProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [examples, setExamples] = useState<readonly Example[]>();
  const [hasFailed, setFailed] = useState(false);
  const [words, setWords] = useState('');
  useEffect(() => {
    dialog.current?.showModal();
    fetch(EXAMPLES_URL)
      .then((response) => response.json())
      .then(setExamples, () => setFailed(true));
  }, []);
  const found = (examples ?? []).filter(({ name, category, what }) => {
    const text = `${name} ${category} ${what}`.toLowerCase();
    return words
      .toLowerCase()
      .split(/\s+/)
      .every((word) => text.includes(word));
  });
  const categories = [...new Set(found.map(({ category }) => category))].sort();
  return (
    <dialog ref={dialog} onClose={onClose} aria-labelledby="examples-title">
      <header>
        <h2 id="examples-title">Examples</h2>
        <input
          type="search"
          placeholder="Search"
          aria-label="Search the examples"
          value={words}
          onInput={({ currentTarget }) => setWords(currentTarget.value)}
        />
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </header>
      <div class="list">
        {hasFailed && (
          <p class="hint" role="alert">
            The examples could not be loaded. Check your network, and open them again.
          </p>
        )}
        {examples && found.length === 0 && <p class="hint">No example has these words.</p>}
        {categories.map((category) => (
          <section key={category}>
            <h3>{category}</h3>
            <ul>
              {found
                .filter((example) => example.category === category)
                .map((example) => (
                  <li key={example.name}>
                    <button
                      type="button"
                      onClick={() => {
                        onChoose(example);
                        dialog.current?.close();
                      }}
                    >
                      <span class="name">{example.name}</span>
                      <span class="reason">{example.what}</span>
                    </button>
                  </li>
                ))}
            </ul>
          </section>
        ))}
      </div>
    </dialog>
  );
}
