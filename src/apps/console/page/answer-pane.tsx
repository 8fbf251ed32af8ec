/** The answer: the verdict as a client of the cluster sees it, what changed, and what each policy did. */
import { useEffect, useState } from 'preact/hooks';
import type {
  Decided,
  DiffLine,
  DocumentRange,
  EvaluationView,
  ExpressionView,
  PartView,
  PlaygroundAnswer,
  PolicyEffect,
  PolicyView,
} from '../answer.ts';
import type { PartReader } from '../editor/annotations.ts';
import { CopyableText } from './copyable-text.tsx';

interface AnswerProps {
  readonly answer: PlaygroundAnswer;
  /** A text has errors now; this is the answer to the one before. */
  readonly isOutdated: boolean;
  readonly milliseconds: number;
  readonly readParts: PartReader;
  readonly onShow: (place: DocumentRange) => void;
  /** Sends another request. */
  readonly onTry: (request: NonNullable<Decided['pod']>) => void;
}

export function answerTitle(answer: PlaygroundAnswer): { readonly title: string; readonly tone: string } {
  switch (answer.kind) {
    case 'faulty':
      return { title: 'No answer yet', tone: 'none' };
    case 'refused':
      return { title: 'Refused before admission', tone: 'bad' };
    case 'undecided':
      return { title: 'Cannot decide', tone: 'warn' };
    case 'decided':
      if (!answer.allowed) return { title: 'Denied', tone: 'bad' };
      if (answer.podObjection?.kind === 'denied') return { title: 'Its Pods would be denied', tone: 'bad' };
      if (answer.podObjection?.kind === 'undecided') return { title: 'Its Pods are not checked', tone: 'warn' };
      if (answer.podObjection || answer.client.some(({ kind }) => kind === 'warning'))
        return { title: 'Allowed, with warnings', tone: 'warn' };
      return { title: answer.changes.length > 0 ? 'Allowed and changed' : 'Allowed', tone: 'good' };
  }
}

export function AnswerPane({ answer, isOutdated, milliseconds, ...actions }: AnswerProps) {
  const { title, tone } = answerTitle(answer);
  return (
    <div class={`answer ${isOutdated ? 'outdated' : ''}`}>
      <div class={`verdict ${tone}`} role="status">
        <strong>{title}</strong>
        {isOutdated && <span class="time">before the errors</span>}
        {!isOutdated && answer.kind === 'decided' && <span class="time">{milliseconds.toFixed(0)} ms</span>}
      </div>
      {answer.kind === 'faulty' && (
        <p class="hint">Correct the errors below the editors to see what the cluster answers.</p>
      )}
      {(answer.kind === 'refused' || answer.kind === 'undecided') && <p class="hint">{answer.message}</p>}
      {answer.kind === 'decided' && <Details answer={answer} {...actions} />}
    </div>
  );
}

type Actions = Pick<AnswerProps, 'readParts' | 'onShow' | 'onTry'>;

function Details({ answer, ...actions }: { readonly answer: Decided } & Actions) {
  const annotations = Object.entries(answer.auditAnnotations);
  const { pod, patched } = answer;
  const podObjection = answer.allowed ? answer.podObjection : undefined;
  const tryPod = pod && (
    <button type="button" class="link" onClick={() => actions.onTry(pod)}>
      Try the Pod
    </button>
  );
  return (
    <>
      <pre class="terminal">
        {answer.client.map(({ kind, text }) => (
          <div key={text} class={kind}>
            {text}
          </div>
        ))}
      </pre>
      {podObjection && (
        <section>
          <h3>Its Pods {tryPod}</h3>
          <pre class="terminal">
            <div class={podObjection.kind === 'denied' ? 'error' : 'warning'}>{podObjection.messages.join('\n')}</div>
          </pre>
        </section>
      )}
      {answer.changes.length > 0 && (
        <section>
          <h3>Changes</h3>
          <Diff lines={answer.changes} />
        </section>
      )}
      {patched && (
        <>
          <CopyableText title="JSON Patch" note="It applies to the object with its defaults." text={patched.patch} />
          <CopyableText title="Patched object" note="It has the defaults of the API server." text={patched.object} />
        </>
      )}
      <section>
        <h3>Policies</h3>
        {answer.policies.length === 0 && (
          <p class="hint">There is no policy in the cluster: paste one, or choose an example.</p>
        )}
        {answer.policies.map((policy) => (
          <Policy key={`${policy.kind} ${policy.name}`} policy={policy} {...actions} />
        ))}
        {pod && !podObjection && answer.policies.some(({ effect }) => effect === 'unmatched') && (
          <p class="hint after">
            Policies for Pods decide when the Pods are created.
            {tryPod}
          </p>
        )}
      </section>
      {annotations.length > 0 && (
        <section>
          <h3>Audit annotations</h3>
          <dl class="annotations">
            {annotations.map(([key, value]) => (
              <div key={key}>
                <dt>{key}</dt>
                <dd>{value}</dd>
              </div>
            ))}
          </dl>
        </section>
      )}
    </>
  );
}

const MARKS = { added: '+', removed: '-', same: ' ', gap: '' } as const;

function Diff({ lines }: { readonly lines: readonly DiffLine[] }) {
  return (
    <pre class="diff">
      {lines.map(({ kind, text }, index) => (
        <div key={index} class={kind}>
          {kind === 'gap' ? '⋯' : `${MARKS[kind]} ${text}`}
        </div>
      ))}
    </pre>
  );
}

const EFFECTS: Readonly<Record<PolicyEffect, readonly [word: string, tone: string]>> = {
  denies: ['denies', 'bad'],
  fails: ['fails', 'bad'],
  warns: ['warns', 'warn'],
  audits: ['audits', 'warn'],
  changes: ['changes', 'info'],
  passes: ['passes', 'good'],
  unmatched: ['not applied', 'none'],
};

function Policy({ policy, ...actions }: { readonly policy: PolicyView } & Actions) {
  const [word, tone] = EFFECTS[policy.effect];
  const { place } = policy;
  return (
    <details class="policy">
      <summary>
        <span class={`badge ${tone}`}>{word}</span>
        <span class="name">{policy.name}</span>
        <span class="reason">{policy.reasons.join('; ')}</span>
      </summary>
      <div class="story">
        <p class="kind">
          {policy.kind}
          {place && (
            <button type="button" class="link" onClick={() => actions.onShow(place)}>
              show in the editor
            </button>
          )}
        </p>
        {policy.evaluations.map((evaluation) => (
          <Evaluation key={evaluation.title} evaluation={evaluation} {...actions} />
        ))}
      </div>
    </details>
  );
}

function Evaluation({ evaluation, ...actions }: { readonly evaluation: EvaluationView } & Actions) {
  const { title, reason, expressions } = evaluation;
  return (
    <div class="evaluation">
      <h4>
        binding {title}
        {reason !== undefined && <span class="reason">{reason}</span>}
      </h4>
      {expressions.length > 0 && (
        <ul class="expressions">
          {expressions.map((expression) => (
            <Expression key={expression.label} expression={expression} {...actions} />
          ))}
        </ul>
      )}
    </div>
  );
}

function Expression({ expression, readParts, onShow }: { readonly expression: ExpressionView } & Actions) {
  const [isOpen, setOpen] = useState(false);
  const [parts, setParts] = useState<readonly PartView[]>();
  const { id, label, value, tone, cost, changes = [], place } = expression;
  // Each answer has new values.
  useEffect(() => {
    if (isOpen) void readParts(id).then(setParts);
  }, [isOpen, expression]);
  return (
    <li>
      <div class="expression">
        <button type="button" class="toggle" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
          <span class="label">{label}</span>
          <code class={tone}>{value}</code>
          <span class="cost">cost {cost}</span>
        </button>
      </div>
      {isOpen && parts && (
        <div class="parts">
          {parts.length === 0 ? <p class="hint">It has no parts with values of their own.</p> : <Parts parts={parts} />}
          {place && (
            <button type="button" class="link" onClick={() => onShow(place)}>
              show in the editor
            </button>
          )}
        </div>
      )}
      {changes.length > 0 && <Diff lines={changes} />}
    </li>
  );
}

function Parts({ parts }: { readonly parts: readonly PartView[] }) {
  return (
    <ul>
      {parts.map(({ text, value, cost, parts: below }, index) => (
        <li key={index}>
          <div class={`part ${value === undefined ? 'unneeded' : ''}`}>
            <code class="text">{text}</code>
            <code class={value?.startsWith('error: ') ? 'bad' : ''}>{value ?? 'not needed'}</code>
            <span class="cost">{cost === undefined ? '' : `cost ${cost}`}</span>
          </div>
          {below.length > 0 && <Parts parts={below} />}
        </li>
      ))}
    </ul>
  );
}
