/** Turns the figures of `npm run bench -- cluster` into tables. All times are milliseconds for one request. */

/** The medians of all rounds and turns, for one kind of Pod in one mode. A mode is one way to enforce the policies. */
export interface Figures {
  readonly mode: string;
  readonly pod: string;
  /** With one request at a time. */
  readonly latency: number;
  /** Calls of webhooks. */
  readonly calls: number;
  /** CPU time with eight requests at a time: of the API server, and of the webhook's processes. */
  readonly apiServer: number;
  readonly webhook: number;
  /** The latency of the slowest request from an apply until the policies are in force. */
  readonly pause: number;
}

/** Rows of cells. The first row is the head. */
type Table = readonly (readonly string[])[];

interface Times {
  readonly latency: number;
  /** Of the API server and the webhook together. */
  readonly cpu: number;
}

export const NO_POLICIES = 'no policies';
export const NATIVE = 'native policies';
/** The least that a prefilter can cost. */
export const FALSE_CONDITIONS = 'webhooks whose condition is `false`';

/** The README's name for each host. */
const HOSTS: Readonly<Record<string, string>> = {
  Worker: 'postern as a Worker',
  Lambda: 'postern on Lambda',
  Node: "postern's Node server",
};

/** Returns the names of the three modes that each host has. */
export function hostModes(host: string): Readonly<Record<'empty' | 'unfiltered' | 'prefilter', string>> {
  return { empty: `${host}: empty handler`, unfiltered: `${host}: no prefilter`, prefilter: `${host}: prefilter` };
}

/** The round trip that the README shows. */
const README_DISTANCE_MS = 40;

/** Returns the name of a mode whose function is this many milliseconds away. */
export function distantMode(mode: string, roundTripMs: number): string {
  return `${mode}, ${roundTripMs} ms away`;
}

/** Lists what each mode adds to a cluster without policies. A time below `noiseMs` is shown as `<noiseMs`. */
export function addedTimesTable(figures: readonly Figures[], noiseMs: number): Table {
  const pods = distinct(figures, 'pod');
  const modes = distinct(figures, 'mode').filter((mode) => mode !== NO_POLICIES);

  const rows = modes.map((mode) => {
    const cells = pods.map((pod) => {
      const { latency, cpu } = addedTimes(figures, mode, pod);
      const calls = Math.round(findFigures(figures, mode, pod).calls * 100) / 100;
      return `${formatTime(latency, noiseMs)} / ${formatTime(cpu, noiseMs)} (${calls})`;
    });
    return [mode, ...cells, findFigures(figures, mode, pods[0] ?? '').pause.toFixed(0)];
  });
  return [['added ms: latency / CPU (calls)', ...pods, 'slowest ms after an apply'], ...rows];
}

/**
 * Divides what postern adds to the run's last Pod by what native policies add, for each host: in all, and beyond the
 * host's empty handler. That handler has no prefilter, so the prefilter's time counts as postern's.
 *
 * `peer` names a mode to divide by instead. A run with `--floor` has neither, and is divided by `FALSE_CONDITIONS`.
 */
export function ratiosTable(figures: readonly Figures[], noiseMs: number, peer: string = NATIVE): Table {
  const modes = distinct(figures, 'mode');
  const pod = distinct(figures, 'pod').at(-1) ?? '';
  const divisor = modes.includes(peer) ? peer : FALSE_CONDITIONS;
  const theirs = addedTimes(figures, divisor, pod);

  const formatRatios = (mode: string, base: string): string => {
    if (!modes.includes(base)) return 'not measured';

    const ours = addedTimes(figures, mode, pod, base);
    return `${formatRatio(ours.latency, theirs.latency, noiseMs)} / ${formatRatio(ours.cpu, theirs.cpu, noiseMs)}`;
  };

  const rows = Object.keys(HOSTS)
    .map(hostModes)
    .filter(({ prefilter }) => modes.includes(prefilter))
    .map(({ prefilter, empty }) => [prefilter, formatRatios(prefilter, NO_POLICIES), formatRatios(prefilter, empty)]);
  return [[`${pod} ÷ ${divisor}: latency / CPU`, 'in all', 'beyond the empty handler'], ...rows];
}

/**
 * Lists the added latencies of postern with the prefilter, of native policies, and of the `peer`. `validated` is the run
 * with the compliant Pod and the violator, and `patched` the run whose only Pod needs patches.
 */
export function readmeTable(
  { validated, patched }: Readonly<Record<'validated' | 'patched', readonly Figures[]>>,
  noiseMs: number,
  peer: string,
): Table {
  const [patchedPod = ''] = distinct(patched, 'pod');
  const row = (name: string, mode: string): readonly string[] => {
    const times = [
      addedTimes(validated, mode, 'small'),
      addedTimes(validated, mode, 'violator'),
      addedTimes(patched, mode, patchedPod),
    ];
    return [name, ...times.map(({ latency }) => `${formatTime(latency, noiseMs)} ms`)];
  };

  return [
    ['added to the creation of', 'a compliant Pod', 'a denied Pod', 'a Pod with five patches'],
    ...Object.entries(HOSTS).map(([host, name]) => row(name, hostModes(host).prefilter)),
    row(`the same, ${README_DISTANCE_MS} ms away`, distantMode(hostModes('Node').prefilter, README_DISTANCE_MS)),
    row(NATIVE, NATIVE),
    row(peer, peer),
  ];
}

/** Returns how much longer a Pod takes in `mode` than in the mode `base`. */
function addedTimes(figures: readonly Figures[], mode: string, pod: string, base: string = NO_POLICIES): Times {
  const own = findFigures(figures, mode, pod);
  const other = findFigures(figures, base, pod);
  return { latency: own.latency - other.latency, cpu: own.apiServer + own.webhook - other.apiServer - other.webhook };
}

function findFigures(figures: readonly Figures[], mode: string, pod: string): Figures {
  const found = figures.find((row) => row.mode === mode && row.pod === pod);
  if (!found) throw new Error(`the run has not measured the Pod "${pod}" in the mode "${mode}"`);
  return found;
}

function distinct(figures: readonly Figures[], field: 'mode' | 'pod'): readonly string[] {
  return [...new Set(figures.map((row) => row[field]))];
}

function formatTime(time: number, noiseMs: number): string {
  return time < noiseMs ? `<${noiseMs}` : time.toFixed(1);
}

function formatRatio(ours: number, theirs: number, noiseMs: number): string {
  return Math.min(ours, theirs) < noiseMs ? 'below the noise' : (ours / theirs).toFixed(2);
}
