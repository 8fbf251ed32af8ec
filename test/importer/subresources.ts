/**
 * Kyverno's rules for subresources. Its CLI does not judge those, so the verdicts follow its source: pkg/engine/utils/match.go
 * for the request, and pkg/engine/handlers/validation/utils.go for the old object. They are model-labelled.
 */
const ALWAYS = 'validate: {deny: {}}';
const NEEDS_TEAM = 'validate: {pattern: {metadata: {labels: {team: "?*"}}}}';
const ONE_REPLICA = 'validate: {pattern: {spec: {replicas: "<2"}}}';
const matching = (kinds, more = '') => `match: {any: [{resources: {kinds: [${kinds}], ${more}}}]}`;

/** A rule, a request for the Pod or Deployment `web`, and whether Kyverno admits it. Both have no team, and 2 replicas become 3. */
export const SUBRESOURCE_RULES = [
  [`${matching('Deployment/scale')}, ${ALWAYS}`, 'scale', false],
  [`${matching('"*/scale"')}, ${ALWAYS}`, 'scale', false],
  [`${matching('Deployment/scale')}, ${ONE_REPLICA}`, 'scale', false],
  [`${matching('Deployment, Deployment/scale')}, ${ONE_REPLICA}`, 'scale', false],
  [`${matching('Deployment, Deployment/scale')}, ${ONE_REPLICA}`, 'update', true],
  [`${matching('Deployment')}, ${ALWAYS}`, 'scale', true],
  [`${matching('Deployment/scale', 'names: [other]')}, ${ALWAYS}`, 'scale', true],
  [`${matching('Deployment/scale', 'selector: {matchLabels: {app: web}}')}, ${ALWAYS}`, 'scale', true],
  [`${matching('Pod/ephemeralcontainers')}, ${ALWAYS}`, 'ephemeralcontainers', false],
  [`${matching('Pod/ephemeralcontainers')}, ${NEEDS_TEAM}`, 'ephemeralcontainers', false],
  [
    `${matching('Pod/ephemeralcontainers')}, validate: {podSecurity: {level: restricted}}`,
    'ephemeralcontainers',
    false,
  ],
  [`${matching('Pod')}, ${NEEDS_TEAM}`, 'ephemeralcontainers', true],
  [`${matching('Pod')}, validate: {pattern: {spec: {X(ephemeralContainers): "null"}}}`, 'ephemeralcontainers', false],
  [`${matching('Pod/status')}, ${NEEDS_TEAM}`, 'status', false],
  [`${matching('Pod, Pod/status')}, ${NEEDS_TEAM}`, 'status', true],
  [`${matching('Deployment, Pod/status')}, ${NEEDS_TEAM}`, 'status', false],
  [`${matching('Pod/eviction', 'names: [web]')}, ${ALWAYS}`, 'eviction', false],
  [`${matching('Pod/eviction', 'selector: {matchLabels: {app: web}}')}, ${ALWAYS}`, 'eviction', true],
  [`${matching('Pod')}, ${ALWAYS}`, 'eviction', true],
  [`${matching('Pod/exec', 'namespaces: ["*"]')}, ${ALWAYS}`, 'exec', false],
  [`${matching('Pod/exec', 'names: [web]')}, ${ALWAYS}`, 'exec', true],
  [`${matching('Pod/exec')}, exclude: {any: [{resources: {names: [web]}}]}, ${ALWAYS}`, 'exec', false],
  [`${matching('Pod/exec', 'selector: {matchLabels: {app: web}}')}, ${ALWAYS}`, 'exec', true],
  [
    `${matching('Pod/exec')}, preconditions: {all: [{key: "{{ request.name }}", operator: Equals, value: web}]}, ${ALWAYS}`,
    'exec',
    false,
  ],
];
