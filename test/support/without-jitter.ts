import { onTestFinished, vi } from 'vitest';

/** Makes the pauses before retries exact, until the test ends. */
export function withoutJitter(): void {
  const random = vi.spyOn(Math, 'random').mockReturnValue(0);
  onTestFinished(() => random.mockRestore());
}
