/** State that lives in the browser's history, so that a reload keeps it and Back returns to it. */
import { useEffect, useState } from 'preact/hooks';

/** Like `useState`. A change replaces the value in the present entry of the history. */
export function useKeptState<T>(key: string, initial: T): readonly [T, (value: T) => void] {
  const kept = (): T => history.state?.[key] ?? initial;
  const [value, setValue] = useState(kept);
  useEffect(() => {
    const restore = (): void => setValue(kept);
    addEventListener('popstate', restore);
    return () => removeEventListener('popstate', restore);
  }, []);

  const keep = (next: T): void => {
    setValue(next);
    history.replaceState({ ...history.state, [key]: next }, '');
  };
  return [value, keep];
}

/** Begins a new entry of the history, with the same values. */
export function addHistoryEntry(): void {
  history.pushState(history.state, '');
}
