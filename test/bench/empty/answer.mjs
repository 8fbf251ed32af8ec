/** The warning of each empty handler, by which a benchmark sees that it was called. */
export const EMPTY_WARNING = 'a webhook that does nothing';

/** Parses an AdmissionReview, and returns the JSON of a response that allows it. */
export function allow(text) {
  const response = { uid: JSON.parse(text).request.uid, allowed: true, warnings: [EMPTY_WARNING] };
  return JSON.stringify({ kind: 'AdmissionReview', apiVersion: 'admission.k8s.io/v1', response });
}

export const HEADERS = { 'content-type': 'application/json' };
