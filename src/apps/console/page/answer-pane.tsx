/** The answer: the verdict as a client of the cluster sees it, what changed, and what each policy did. */
import { useEffect, useState } from 'preact/hooks';
import { formatFinding, isSkipped, type ObjectResult } from '#authoring/check/results.ts';
import type {
  DiffLine,
  DocumentRange,
  EvaluationView,
  ExpressionView,
  ObjectAnswer,
  PartView,
  PlaygroundAnswer,
  PolicyEffect,
  PolicyView,
  RequestView,
} from '../answer.ts';
import type { PartReader } from '../editor/annotations.ts';
import { CopyableText } from './copyable-text.tsx';
import { answerTitle, objectVerdict, worstFirst } from './verdicts.ts';
import { Step } from './words.tsx';

interface AnswerProps {
  readonly answer: PlaygroundAnswer;
  /** Where the policies come from. Empty if the user has given them. */
  readonly origin: string;
  /** A text has errors now; this is the answer to the one before. */
  readonly isOutdated: boolean;
  readonly milliseconds: number;
  readonly readParts: PartReader;
  readonly onShow: (place: DocumentRange) => void;
  /** Sends another request. */
  readonly onTry: (request: NonNullable<RequestView['fields']>) => void;
}

const NO_POLICY =
  'Cluster has no ValidatingAdmissionPolicy or MutatingAdmissionPolicy. Paste one, or choose an example.';
const ONLY_FOREIGN =
  'postern does not run policies of Kyverno or Gatekeeper as they are. Convert them with `postern import`, and paste its output into Cluster.';

export function AnswerPane({ answer, origin, isOutdated, milliseconds, ...actions }: AnswerProps) {
  const { title, tone } = answerTitle(answer);
  const objects = answer.kind === 'judged' ? worstFirst(answer.objects) : [];
  return (
    <div class={`answer ${isOutdated ? 'outdated' : ''}`}>
      <div class={`verdict ${tone}`} role="status">
        <strong>{title}</strong>
        {isOutdated && <span class="time">before the errors</span>}
        {!isOutdated && answer.kind === 'judged' && <span class="time">{milliseconds.toFixed(0)} ms</span>}
      </div>
      {origin !== '' && <p class="hint">{origin}</p>}
      {answer.kind === 'faulty' && (
        <p class="hint">Correct the errors below the editors to see what the cluster answers.</p>
      )}
      {answer.kind === 'no-policy' && (
        <p class="hint">
          <Step text={answer.isForeign ? ONLY_FOREIGN : NO_POLICY} />
        </p>
      )}
      {answer.kind === 'failed' && <p class="hint">{answer.message}</p>}
      {objects.map((object, index) =>
        objects.length === 1 ? (
          <ObjectDetails key={index} object={object} {...actions} />
        ) : (
          <OneOfMany key={index} object={object} isOpen={index === 0} {...actions} />
        ),
      )}
    </div>
  );
}

type Actions = Pick<AnswerProps, 'readParts' | 'onShow' | 'onTry'>;

function OneOfMany({
  object,
  isOpen,
  ...actions
}: { readonly object: ObjectAnswer; readonly isOpen: boolean } & Actions) {
  const { title, tone } = objectVerdict(object);
  return (
    <details class="policy" open={isOpen}>
      <summary>
        <span class="name">{object.result.name}</span>
        <span class={`badge ${tone}`}>{title}</span>
      </summary>
      <div class="answer">
        <ObjectDetails object={object} {...actions} />
      </div>
    </details>
  );
}

function ObjectDetails({ object: { result, requests }, ...actions }: { readonly object: ObjectAnswer } & Actions) {
  const [own] = requests.filter(({ dependent }) => dependent === undefined);
  const client = own?.client ?? [];
  const remarks = remarksOf(result, client.length > 0);
  return (
    <>
      {client.length > 0 && (
        <pre class="terminal">
          {client.map(({ kind, text }) => (
            <div key={text} class={kind}>
              {text}
            </div>
          ))}
        </pre>
      )}
      {remarks.length > 0 && (
        <ul class="remarks">
          {remarks.map((remark) => (
            <li key={remark}>
              <Step text={remark} />
            </li>
          ))}
        </ul>
      )}
      {own && <OwnRequest request={own} {...actions} />}
      {requests.map((request, index) => request !== own && <Dependent key={index} request={request} {...actions} />)}
    </>
  );
}

/** Lists the lines of `postern check`. With `hasClient`, kubectl's output has those about the object itself. */
function remarksOf(result: ObjectResult, hasClient: boolean): readonly string[] {
  if (isSkipped(result)) return [result.reason];

  const { findings, notes = [], hints = [], assumedNamespace } = result;
  const unsaid = findings.filter(({ dependent, action }) => !hasClient || dependent || action === 'Error');
  const assumption = assumedNamespace ? ['It has no namespace, so this is the answer for `default`.'] : [];
  return [...new Set([...unsaid.map(formatFinding), ...notes, ...hints, ...assumption])];
}

function OwnRequest({ request, ...actions }: { readonly request: RequestView } & Actions) {
  const { changes, patched, policies, auditAnnotations } = request;
  const annotations = Object.entries(auditAnnotations);
  return (
    <>
      {changes.length > 0 && (
        <section>
          <h3>Changes</h3>
          <Diff lines={changes} />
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
        {policies.length === 0 && <p class="hint">No policy has answered.</p>}
        {policies.map((policy) => (
          <Policy key={`${policy.kind} ${policy.name}`} policy={policy} {...actions} />
        ))}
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

/** What happens to an object that a controller would create. */
function Dependent({ request, ...actions }: { readonly request: RequestView } & Actions) {
  const { dependent, fields, changes, policies } = request;
  return (
    <section class="dependent">
      <h3>
        Its {dependent}s
        {fields && (
          <button type="button" class="link" onClick={() => actions.onTry(fields)}>
            Try the {dependent}
          </button>
        )}
      </h3>
      {changes.length > 0 && <Diff lines={changes} />}
      {policies.map((policy) => (
        <Policy key={`${policy.kind} ${policy.name}`} policy={policy} {...actions} />
      ))}
    </section>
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
  unchecked: ['not checked', 'warn'],
  warns: ['warns', 'warn'],
  audits: ['audits', 'warn'],
  changes: ['changes', 'info'],
  passes: ['passes', 'good'],
  'may-apply': ['may apply', 'warn'],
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
        {policy.effect === 'unchecked' && (
          <p class="hint">These values hold only if the cluster has nothing more than this page.</p>
        )}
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
