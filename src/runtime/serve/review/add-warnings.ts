/** Appends warnings to `body`, which is an AdmissionReview that this function has encoded. */
export function addWarnings(body: string, warnings: readonly string[]): string {
  if (warnings.length === 0) return body;

  const review = JSON.parse(body) as { readonly response: { warnings?: readonly string[] } };
  review.response.warnings = [...(review.response.warnings ?? []), ...warnings];
  return JSON.stringify(review);
}
