/** The API's rules for new webhook configurations (API server: pkg/apis/admissionregistration/validation). */

import {
  checkMatchConditions,
  checkMetadata,
  checkRule,
  checkSelector,
  expressionCompiler,
  type Faults,
  faultsOf,
  type PolicyDocument,
  parseUrl,
} from '#compiler/compile';
import type { Diagnostic } from '#engine/diagnostics';
import {
  dns1035Label,
  dns1123Subdomain,
  type FieldPath,
  type MatchCondition,
  type NamedRule,
} from '#engine/kubernetes';
import { canonicalBase64, goTrim } from '#engine/values';
import type { ClientConfig, ServiceReference, Webhook } from '#engine/webhook';

const FAILURE_POLICIES = ['Fail', 'Ignore'];
const MATCH_POLICIES = ['Equivalent', 'Exact'];
const REINVOCATION_POLICIES = ['IfNeeded', 'Never'];
const SIDE_EFFECTS = ['None', 'NoneOnDryRun'];
const REVIEW_VERSIONS = ['v1', 'v1beta1'];

/** An entry as it is in a file: any field can be missing. */
export interface WrittenWebhook extends Partial<Omit<Webhook, 'clientConfig' | 'rules' | 'matchConditions'>> {
  readonly clientConfig?: Omit<ClientConfig, 'service'> & { readonly service?: Partial<ServiceReference> };
  readonly rules?: readonly NamedRule[];
  readonly matchConditions?: readonly Partial<MatchCondition>[];
}

/** An entry of a configuration, with the place where it stands. */
export interface WrittenEntry {
  readonly document: PolicyDocument;
  readonly path: FieldPath;
  readonly webhook: WrittenWebhook;
}

/** What the API would refuse about a webhook configuration. */
export function validateConfiguration(
  document: PolicyDocument,
  webhooks: readonly WrittenWebhook[],
): readonly Diagnostic[] {
  const faults = faultsOf(document);
  const compiler = expressionCompiler(document, false, true);
  checkMetadata(document, faults);
  const names = webhooks.map(({ name = '' }) => name);
  for (const [index, webhook] of webhooks.entries()) {
    const path = ['webhooks', index];
    checkWebhook(webhook, path, faults);
    for (const [place, { expression = '' }] of (webhook.matchConditions ?? []).entries()) {
      compiler.compile(goTrim(expression), 'matchCondition', [...path, 'matchConditions', place, 'expression']);
    }
    checkReviewVersions(webhook.admissionReviewVersions ?? [], [...path, 'admissionReviewVersions'], faults);
    const name = names[index] ?? '';
    if (name !== '' && names.indexOf(name) < index) faults.duplicate([...path, 'name'], name);
  }
  return [...faults.diagnostics, ...compiler.diagnostics];
}

function checkWebhook(webhook: WrittenWebhook, path: FieldPath, faults: Faults): void {
  const {
    name = '',
    rules = [],
    namespaceSelector,
    objectSelector,
    matchConditions = [],
    timeoutSeconds = 10,
  } = webhook;
  checkName(name, [...path, 'name'], faults);
  for (const [index, rule] of rules.entries()) checkRule(rule, [...path, 'rules', index], faults);
  const oneOf = (
    field: 'failurePolicy' | 'matchPolicy' | 'reinvocationPolicy' | 'sideEffects',
    supported: readonly string[],
  ) => {
    const value = webhook[field];
    if (value !== undefined && !supported.includes(value)) faults.unsupported([...path, field], value, supported);
  };
  oneOf('failurePolicy', FAILURE_POLICIES);
  oneOf('matchPolicy', MATCH_POLICIES);
  if (webhook.sideEffects === undefined) {
    faults.required([...path, 'sideEffects'], `must specify one of ${SIDE_EFFECTS.join(', ')}`);
  }
  oneOf('sideEffects', SIDE_EFFECTS);
  if (timeoutSeconds < 1 || timeoutSeconds > 30) {
    faults.invalid([...path, 'timeoutSeconds'], timeoutSeconds, 'the timeout value must be between 1 and 30 seconds');
  }
  if (namespaceSelector) checkSelector(namespaceSelector, [...path, 'namespaceSelector'], faults);
  if (objectSelector) checkSelector(objectSelector, [...path, 'objectSelector'], faults);
  oneOf('reinvocationPolicy', REINVOCATION_POLICIES);
  checkClientConfig(webhook.clientConfig ?? {}, [...path, 'clientConfig'], faults);
  checkMatchConditions(matchConditions, [...path, 'matchConditions'], faults);
}

function checkName(name: string, path: FieldPath, faults: Faults): void {
  const texts = dns1123Subdomain(name);
  if (name === '') faults.required(path);
  else if (texts.length > 0) faults.invalid(path, name, texts.join(','));
  else if (name.split('.').length < 3) {
    faults.invalid(path, name, 'should be a domain with at least three segments separated by dots');
  }
}

function checkClientConfig(
  { url, service, caBundle = '' }: NonNullable<WrittenWebhook['clientConfig']>,
  path: FieldPath,
  faults: Faults,
): void {
  const bundle = canonicalBase64(caBundle);
  if ('offset' in bundle) {
    faults.invalid([...path, 'caBundle'], caBundle, `illegal base64 data at input byte ${bundle.offset}`);
  }
  if ((url === undefined) === (service === undefined)) {
    faults.required(path, 'exactly one of url or service is required');
  } else if (url !== undefined) checkUrl(url, [...path, 'url'], faults);
  else if (service) checkService(service, [...path, 'service'], faults);
}

const URL_FORM = '; desired format: https://host[/path]';

function checkUrl(text: string, path: FieldPath, faults: Faults): void {
  const url = parseUrl(text);
  if ('error' in url) {
    faults.required(path, `url must be a valid URL: ${url.error}${URL_FORM}`);
    return;
  }
  const { scheme, host, userinfo, fragment, query } = url;
  if (scheme !== 'https') faults.invalid(path, scheme, `'https' is the only allowed URL scheme${URL_FORM}`);
  if (host === '') faults.invalid(path, host, `host must be specified${URL_FORM}`);
  if (userinfo !== '') {
    faults.invalid(path, userinfo.replace(/@$/, ''), 'user information is not permitted in the URL');
  }
  if (fragment.value !== '') faults.invalid(path, fragment.value, 'fragments are not permitted in the URL');
  if (query !== '') faults.invalid(path, query, 'query parameters are not permitted in the URL');
}

function checkService(service: Partial<ServiceReference>, path: FieldPath, faults: Faults): void {
  const { name = '', namespace = '', port = 443, path: target = '' } = service;
  if (name === '') faults.required([...path, 'name']);
  if (namespace === '') faults.required([...path, 'namespace']);
  if (port < 1 || port > 65535) {
    faults.invalid([...path, 'port'], port, 'port is not valid: must be between 1 and 65535, inclusive');
  }
  if (target === '' || target === '/') return;
  const wrong = (detail: string): void => faults.invalid([...path, 'path'], target, detail);
  if (target === '//') {
    wrong('segment[0] may not be empty');
    return;
  }
  if (!target.startsWith('/')) wrong("must start with a '/'");
  // k8s: the first character is dropped, whatever it is, and one slash at the end
  for (const [index, segment] of target.slice(1).replace(/\/$/, '').split('/').entries()) {
    if (segment === '') wrong(`segment[${index}] may not be empty`);
    else for (const text of dns1123Subdomain(segment)) wrong(`segment[${index}]: ${text}`);
  }
}

function checkReviewVersions(versions: readonly string[], path: FieldPath, faults: Faults): void {
  const list = REVIEW_VERSIONS.join(', ');
  if (versions.length === 0) {
    faults.required(path, `must specify one of ${list}`);
    return;
  }
  for (const [index, version] of versions.entries()) {
    if (versions.indexOf(version) < index) faults.invalid([...path, index], version, 'duplicate version');
    else for (const text of dns1035Label(version)) faults.invalid([...path, index], version, text);
  }
  if (!versions.some((version) => REVIEW_VERSIONS.includes(version))) {
    faults.invalid(path, versions, `must include at least one of ${list}`);
  }
}
