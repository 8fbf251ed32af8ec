/**
 * Appends warnings to the `response` of `body`, which is an AdmissionReview that this function has encoded. It is for
 * the steps that follow the decision. The texts must have no control characters, or the API server drops them.
 */
export function addWarnings(body: string, warnings: readonly string[]): string {
  if (warnings.length === 0) return body;

  const review = JSON.parse(body) as { readonly response: { warnings?: readonly string[] } };
  review.response.warnings = [...(review.response.warnings ?? []), ...warnings];
  return JSON.stringify(review);
}
