/** A text of the answer that somebody may want to take away. */
import { useEffect, useRef, useState } from 'preact/hooks';

/** Resolves to whether the text is in the clipboard. A page without HTTPS has none, and a browser can refuse. */
export async function copyText(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return false;
  }
}

interface Props {
  readonly title: string;
  readonly note: string;
  readonly text: string;
}

export function CopyableText({ title, note, text }: Props) {
  const block = useRef<HTMLPreElement>(null);
  const [label, setLabel] = useState('Copy');
  useEffect(() => setLabel('Copy'), [text]);

  const copy = async (): Promise<void> => {
    const isCopied = await copyText(text);
    if (!isCopied && block.current) getSelection()?.selectAllChildren(block.current);
    setLabel(isCopied ? 'Copied' : 'Selected: copy it with the keyboard');
  };
  return (
    <section class="copyable" aria-label={title}>
      <header>
        <h3>{title}</h3>
        <span class="hint">{note}</span>
        <button type="button" onClick={copy}>
          {label}
        </button>
      </header>
      <pre class="diff" ref={block}>
        {text}
      </pre>
    </section>
  );
}
