/** The playground: what the cluster has, a request, and the answer to it. */
import { render } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import { SUPPORTED_VERSIONS } from '#engine/kubernetes';
import type { DocumentRange, ExpressionView, ObjectAnswer, Played, PlaygroundAnswer, SavedTest } from '../answer.ts';
import { encodeFragment } from '../link.ts';
import type { DocumentName, FleetSituation } from '../situation.ts';
import { AnswerPane } from './answer-pane.tsx';
import { copyText } from './copyable-text.tsx';
import { bringBack, type Draft, replaceTexts } from './draft.ts';
import { EditorPane } from './editor-pane.tsx';
import { startEngine } from './engine-client.ts';
import { type Example, type ExampleRequest, Examples } from './examples.tsx';
import { keepDraft, type Opening, readOpening } from './opening.ts';
import { followSiteTheme, ICON_URL, MANUAL_URL } from './site.ts';
import { answerTitle, worstFirst } from './verdicts.ts';
import { Step } from './words.tsx';

/** The panes; a narrow screen shows one at a time. */
type View = 'cluster' | 'request' | 'answer';
const OBJECTS = { object: 'The object', oldObject: 'Before the update' } as const;
const NAMES = { cluster: 'Cluster', request: 'Request' } as const;

interface Answered {
  readonly played: Played;
  readonly milliseconds: number;
}

const DAMAGED_LINK = 'The link is damaged, perhaps cut short, so this page is empty. Ask for the link again.';
const NOT_KEPT = 'This browser does not let the page store your texts, so a reload loses them. "Copy link" keeps them.';
const OLD_ANSWER = { title: 'Old answer', tone: 'none' };

function Playground({ first, isLinkDamaged }: Opening) {
  const [notice, setNotice] = useState(isLinkDamaged ? DAMAGED_LINK : undefined);
  const [draft, setDraft] = useState(first);
  const { situation, replaced } = draft;
  const [answered, setAnswered] = useState<Answered>();
  // While a text has errors, the last answer stays.
  const [lastAnswer, setLastAnswer] = useState<PlaygroundAnswer>();
  const [revision, setRevision] = useState(0);
  const [view, setView] = useState<View>('cluster');
  const [version, setVersion] = useState<'object' | 'oldObject'>('object');
  const shown = situation.operation === 'UPDATE' ? version : 'object';
  const [selected, setSelected] = useState<DocumentRange>();
  const [requests, setRequests] = useState<readonly ExampleRequest[]>([]);
  const engine = useMemo(
    () =>
      startEngine((played, milliseconds) => {
        setAnswered({ played, milliseconds });
        if (played.answer.kind !== 'faulty') setLastAnswer(played.answer);
      }),
    [],
  );
  useEffect(() => {
    engine.play(situation);
    if (draft === first) return;
    setNotice(keepDraft(draft) ? undefined : NOT_KEPT);
    // The address would no longer say what is in the page.
    if (location.hash !== '') history.replaceState(null, '', location.pathname);
  }, [draft]);

  const change = (changes: Partial<FleetSituation>): void =>
    setDraft((before) => ({ ...before, situation: { ...before.situation, ...changes } }));
  const edit = (document: DocumentName, text: string): void =>
    setDraft((before) => ({
      ...before,
      situation: { ...before.situation, [document]: text, ...(document === 'cluster' && { origin: '' }) },
      isOwn: true,
    }));
  /** Changes texts that editors show. */
  const showTexts = (next: (before: Draft) => Draft): void => {
    setDraft(next);
    setRevision((before) => before + 1);
  };
  const replace = (changes: Partial<FleetSituation>): void =>
    showTexts((before) => replaceTexts(before, { ...before.situation, ...changes }));
  const tryRequest = ({ name: _, ...request }: ExampleRequest): void => replace(request);
  const choose = ({ name, cluster, requests: given }: Example): void => {
    setRequests(given);
    const { name: _, ...request } = given[0] ?? { name };
    replace({ cluster, origin: '', ...request });
  };
  const show = (place: DocumentRange): void => {
    setView(place.document === 'cluster' ? 'cluster' : 'request');
    setSelected({ ...place });
  };
  const played = answered?.played;
  const problemsOf = (document: DocumentName) => played?.problems.filter((one) => one.document === document) ?? [];
  const isOutdated = played?.answer.kind === 'faulty' && lastAnswer !== undefined;
  const answer = isOutdated ? lastAnswer : played?.answer;
  const values = useMemo(() => (played?.answer.kind === 'judged' ? inlineValues(played.answer.objects) : []), [played]);
  const heading = answer ? answerTitle(answer) : { title: '…', tone: 'none' };
  const { title, tone } = isOutdated ? OLD_ANSWER : heading;
  const errorMark = (...documents: readonly DocumentName[]) =>
    documents.flatMap(problemsOf).some(({ severity }) => severity === 'error') && <span class="dot error"> error</span>;
  const marks = { cluster: errorMark('cluster'), request: errorMark('object', 'oldObject') };

  return (
    <>
      <div>
        <Header situation={situation} onChange={change} onChoose={choose} onNotice={setNotice} readTest={engine.test} />
        {notice !== undefined && (
          <p class="notice" role="alert">
            <Step text={notice} />
          </p>
        )}
        {replaced.length > 0 && (
          <p class="notice">
            Your own texts were replaced
            {replaced.length > 1 && `, in ${replaced.length} versions that come back in turn`}.
            <button type="button" class="link" onClick={() => showTexts(bringBack)}>
              Bring them back
            </button>
          </p>
        )}
      </div>
      <nav class="views" aria-label="Panes">
        {(['cluster', 'request', 'answer'] as const).map((name) => (
          <button type="button" key={name} aria-pressed={view === name} onClick={() => setView(name)}>
            {name === 'answer' ? <span class={`badge ${tone}`}>{title}</span> : NAMES[name]}
            {name !== 'answer' && marks[name]}
          </button>
        ))}
      </nav>
      <main data-view={view}>
        <section class="pane cluster" aria-labelledby="cluster-title">
          <header>
            <h2 id="cluster-title">Cluster</h2>
            <span class="about">policies, bindings, params, namespaces, roles</span>
          </header>
          <EditorPane
            label="What the cluster has, as YAML"
            text={situation.cluster}
            revision={revision}
            onText={(text) => edit('cluster', text)}
            problems={useMemo(() => problemsOf('cluster'), [played])}
            values={values}
            readParts={engine.parts}
            selected={selected?.document === 'cluster' ? selected : undefined}
          />
        </section>
        <section class="pane request" aria-labelledby="request-title">
          <header>
            <h2 id="request-title">Request</h2>
            <RequestFields situation={situation} onChange={change} />
            {requests.length > 0 && <ExampleRequests requests={requests} situation={situation} onChoose={tryRequest} />}
          </header>
          {situation.operation === 'UPDATE' && (
            <div class="tabs">
              {(['object', 'oldObject'] as const).map((name) => (
                <button type="button" key={name} aria-pressed={shown === name} onClick={() => setVersion(name)}>
                  {OBJECTS[name]}
                  {errorMark(name)}
                </button>
              ))}
            </div>
          )}
          <EditorPane
            key={shown}
            label={`${OBJECTS[shown]}, as YAML`}
            text={situation[shown]}
            revision={revision}
            onText={(text) => edit(shown, text)}
            problems={useMemo(() => problemsOf(shown), [played, shown])}
            selected={selected?.document === shown ? selected : undefined}
          />
        </section>
        <section class="pane result" aria-label="Answer">
          {answer && (
            <AnswerPane
              answer={answer}
              origin={situation.origin ?? ''}
              isOutdated={isOutdated}
              milliseconds={answered?.milliseconds ?? 0}
              readParts={engine.parts}
              onShow={show}
              onTry={(request) => replace({ ...request, operation: 'CREATE' })}
            />
          )}
        </section>
      </main>
    </>
  );
}

/** One value for each expression: a policy can be evaluated several times, for objects, bindings, params and passes. */
function inlineValues(objects: readonly ObjectAnswer[]): readonly ExpressionView[] {
  const policies = worstFirst(objects)
    .flatMap(({ requests }) => requests.flatMap((request) => request.policies))
    // The values of a policy that lacks a fact are guesses.
    .filter(({ effect }) => effect !== 'unchecked');
  const byPlace = new Map<number, ExpressionView>();
  for (const expression of policies.flatMap(({ evaluations }) => evaluations.flatMap((one) => one.expressions))) {
    const at = expression.place?.from;
    if (at !== undefined && !byPlace.has(at)) byPlace.set(at, expression);
  }
  return [...byPlace.values()];
}

interface FieldsProps {
  readonly situation: FleetSituation;
  readonly onChange: (changes: Partial<FleetSituation>) => void;
}

interface HeaderProps extends FieldsProps {
  readonly onChoose: (example: Example) => void;
  readonly onNotice: (text: string) => void;
  readonly readTest: () => Promise<SavedTest>;
}

function Header({ situation, onChange, onChoose, onNotice, readTest }: HeaderProps) {
  const [isChoosing, setChoosing] = useState(false);
  const [copied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    const url = new URL(location.href);
    url.hash = await encodeFragment(situation);
    history.replaceState(null, '', url);
    if (!(await copyText(url.href)))
      return onNotice('This page may not use the clipboard. The link is now in the address bar: copy it from there.');
    setCopied(true);
    setTimeout(() => setCopied(false), 2000);
  };
  const saveTest = async (): Promise<void> => {
    const test = await readTest();
    if ('obstacle' in test) onNotice(test.obstacle);
    else save('tests.yaml', test.text);
  };
  return (
    <header class="top">
      <h1>
        <img src={ICON_URL} alt="" width="20" height="20" />
        postern <span>playground</span>
      </h1>
      {MANUAL_URL && <a href={MANUAL_URL}>Manual</a>}
      <label class="field">
        <span>Kubernetes</span>
        <select
          value={situation.kubernetes}
          onChange={({ currentTarget }) =>
            onChange({ kubernetes: currentTarget.value as FleetSituation['kubernetes'] })
          }
        >
          {SUPPORTED_VERSIONS.toReversed().map((version) => (
            <option key={version}>{version}</option>
          ))}
        </select>
      </label>
      <button type="button" onClick={() => setChoosing(true)}>
        Examples
      </button>
      <button type="button" onClick={() => saveTest().catch(({ message }: Error) => onNotice(message))}>
        Save as test
      </button>
      <button type="button" onClick={copy}>
        {copied ? 'Copied' : 'Copy link'}
      </button>
      {isChoosing && <Examples onChoose={onChoose} onClose={() => setChoosing(false)} />}
    </header>
  );
}

function RequestFields({ situation, onChange }: FieldsProps) {
  const setOperation = (operation: FleetSituation['operation']): void => {
    const needsOld = operation === 'UPDATE' && situation.oldObject.trim() === '';
    onChange({ operation, ...(needsOld ? { oldObject: situation.object } : {}) });
  };
  return (
    <div class="fields">
      <label class="field">
        <span class="unseen">Operation</span>
        <select
          value={situation.operation}
          onChange={({ currentTarget }) => setOperation(currentTarget.value as FleetSituation['operation'])}
        >
          {['CREATE', 'UPDATE', 'DELETE'].map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <label class="field">
        <span>by</span>
        <input
          value={situation.user}
          onInput={({ currentTarget }) => onChange({ user: currentTarget.value })}
          class="user"
        />
      </label>
      <label class="field wide">
        <span>in groups</span>
        <input value={situation.groups} onInput={({ currentTarget }) => onChange({ groups: currentTarget.value })} />
      </label>
      {(situation.view !== '' || /postern\/clusters|postern\.dev\//.test(situation.cluster)) && (
        <label>
          <span>in cluster</span>
          <input
            value={situation.view}
            placeholder="prod,env=prod"
            onInput={({ currentTarget }) => onChange({ view: currentTarget.value })}
          />
        </label>
      )}
    </div>
  );
}

/** Offers a text as a download. */
function save(name: string, text: string): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([text], { type: 'application/yaml' }));
  link.download = name;
  link.click();
  URL.revokeObjectURL(link.href);
}

interface ExampleRequestsProps {
  readonly requests: readonly ExampleRequest[];
  readonly situation: FleetSituation;
  readonly onChoose: (request: ExampleRequest) => void;
}

/** The other requests of the example. None is chosen once the object was edited. */
function ExampleRequests({ requests, situation, onChoose }: ExampleRequestsProps) {
  const current = requests.findIndex(
    ({ object, operation }) => object === situation.object && operation === situation.operation,
  );
  return (
    <label class="field wide requests">
      <span>Try</span>
      <select
        value={current}
        onChange={({ currentTarget }) => {
          const request = requests[Number(currentTarget.value)];
          if (request) onChoose(request);
        }}
      >
        {current < 0 && <option value={-1}>your own</option>}
        {requests.map(({ name }, index) => (
          <option key={name} value={index}>
            {name}
          </option>
        ))}
      </select>
    </label>
  );
}

// Somebody puts another link into the address of this tab.
addEventListener('hashchange', () => location.reload());
followSiteTheme();
render(<Playground {...(await readOpening())} />, document.body);
