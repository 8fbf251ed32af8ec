/** A modal dialog that shows something as one cluster has it, with a menu to choose the cluster. */
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';

interface Props<T> {
  readonly title: string;
  readonly class?: string;
  readonly clusters: readonly string[];
  /** Called for each chosen cluster. The dialog shows its rejection. */
  readonly read: (cluster: string) => Promise<T>;
  /** Renders the content. `found` is absent while it is read, and after a rejection. */
  readonly children: (found: T | undefined, cluster: string) => ComponentChildren;
  readonly onClose: () => void;
}

export function ClusterDialog<T>({ title, class: className = '', clusters, read, children, onClose }: Props<T>) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [cluster, setCluster] = useState(clusters[0] ?? '');
  const [shown, setShown] = useState<T | Error>();

  useEffect(() => dialog.current?.showModal(), []);
  useEffect(() => {
    let isCurrent = true;
    const show = (found: T | Error): unknown => isCurrent && setShown(found);
    setShown(undefined);
    read(cluster).then(show, show);
    return () => {
      isCurrent = false;
    };
  }, [cluster]);

  return (
    <dialog ref={dialog} class={`wide ${className}`} onClose={onClose} aria-labelledby="dialog-title">
      <header>
        <h2 id="dialog-title">{title}</h2>
        <select aria-label="Cluster" value={cluster} onChange={({ currentTarget }) => setCluster(currentTarget.value)}>
          {clusters.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </header>
      <div class="command">
        {!shown && <p class="hint">Reading…</p>}
        {shown instanceof Error && <p class="fault">{shown.message}</p>}
        {children(shown instanceof Error ? undefined : shown, cluster)}
      </div>
      <footer>
        <button type="button" onClick={() => dialog.current?.close()}>
          Close
        </button>
      </footer>
    </dialog>
  );
}
