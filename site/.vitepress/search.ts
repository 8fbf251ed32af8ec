/** What the site's search indexes. */
import type { MarkdownEnv, MarkdownRenderer } from 'vitepress';

/** What users call the topic of a heading. The search shows it beside the heading, and ranks it as a title. */
const ALIASES = {
  'A cluster that cannot call out': 'private cluster',
  'A function that hangs': 'timeout',
  'A mirror': 'air-gapped',
  'A policy blocks production': 'disable a policy',
  'Accounts and regions': 'multi-region, multi-account',
  'Audits by the sender': 'background scan',
  Benchmarks: 'latency, performance',
  Certificates: 'CA, TLS, self-signed',
  'Different rules per cluster': 'different policies per cluster',
  'Go back': 'downgrade',
  Logs: 'logging, log level',
  'Mixed versions': 'version skew',
  Monitoring: 'metrics, alerts, alarms, Prometheus',
  'Open a cluster in an outage': 'break glass',
  'Outages and fail modes': 'high availability',
  Permissions: 'RBAC, rights',
  'Pods and their workloads': 'autogen',
  Providers: 'GKE, AKS, OpenShift',
  Recovery: 'disaster recovery',
  'Remove postern': 'uninstall',
  'Reports and the console': 'most denied',
  'Requests are slow': 'latency',
  'Run a fleet from Git': 'multi-cluster',
  'Run postern in a cluster': 'Helm chart',
  'SAM and the CDK': 'IAM permissions',
  'Test policies': 'unit tests',
  Traces: 'tracing, OpenTelemetry, Datadog',
  'Try a change first': 'canary, shadow',
  Tutorial: 'quickstart, getting started',
  'What an outage does': 'failurePolicy, fail open, fail closed',
  'What stays in Kyverno': 'generate, cleanup',
  'Who was denied': 'audit log',
  'Write an exception': 'waiver',
  'Write policies': 'new policy',
};

/**
 * The factor for the score of a hit. Guides come before the reference, and decisions and the notes of releases last.
 * VitePress sends this function to the browser as text, so it can use nothing outside its body.
 */
export function boostOfHit(address: string): number {
  if (/\/adr\/|CHANGELOG/.test(address)) return 0.001;

  return /\/(?:reference|maintainers)\//.test(address) ? 0.6 : 1;
}

/** The HTML to index for a page's Markdown. It has no source code, which would match almost every field of Kubernetes. */
export function renderForSearch(text: string, page: MarkdownEnv, markdown: MarkdownRenderer): string {
  let html = markdown.render(text.replace(/^## Source\n[\s\S]*/m, ''), page);
  if (page.frontmatter?.['search'] === false) return '';

  // The anchors are made by now, so they stay those of the page.
  for (const [heading, alias] of Object.entries(ALIASES))
    html = html.replace(`>${heading} <a class="header-anchor"`, `>${heading} (${alias}) <a class="header-anchor"`);
  return html;
}
