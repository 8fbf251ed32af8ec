/** Reads from a command's output whether the console can go on, and which steps remain. */
import type { CommandReply } from './replies.ts';

/** The last line of a sync's plan, if some of its clusters have failed: `3 clusters: 1 to change, 1 failed; dry run: …`. */
const PLAN_WITH_FAILURES = /^(\d+) clusters: \d+ to change, (\d+) failed[^;\n]*; dry run: nothing was changed$/m;

/** Whether a preview can be confirmed: it has passed, or it is a sync that fails only for some of its clusters. */
export function canConfirm({ code, out }: CommandReply): boolean {
  const [, all, failed] = PLAN_WITH_FAILURES.exec(out) ?? [];
  return code === 0 || (code === 1 && Number(failed) < Number(all));
}

/** Lists the flags that a refused preview asks for. The console gives none, because each overrides a guard. */
export function askedFlags({ out, err }: CommandReply): readonly string[] {
  return [...new Set(`${out}\n${err}`.match(/--(?:allow-[a-z-]+|republish|take-over)\b/g))];
}

/** Lists the lines that name a command to run, each with the indented lines below it. */
export function remainingSteps({ out, err }: CommandReply): readonly string[] {
  const paragraphs = `${out}\n${err}`.split(/\n(?! )/).map((paragraph) => paragraph.replace(/\s+/g, ' ').trim());
  return [...new Set(paragraphs.filter((paragraph) => /`(?:postern|gh|kubectl) /.test(paragraph)))];
}
