/** A longer word is an address or a digest, and would push the other columns off the screen. */
const LONGEST_WORD = 40;

/** Text that wraps at spaces, and not at the hyphens of a name. */
export function Words({ text }: { readonly text: string }) {
  return (
    <>
      {text.split(/(\s+)/).map((word, index) =>
        index % 2 === 1 ? (
          ' '
        ) : (
          <span key={index} class={word.length > LONGEST_WORD ? 'long' : 'word'}>
            {word}
          </span>
        ),
      )}
    </>
  );
}

/** Text in which backticks enclose a command or a setting. */
export function Step({ text }: { readonly text: string }) {
  return (
    <>
      {text.split(/`([^`]+)`/).map((part, index) =>
        index % 2 === 1 ? (
          <code key={index}>
            <Words text={part} />
          </code>
        ) : (
          <Words key={index} text={part} />
        ),
      )}
    </>
  );
}
