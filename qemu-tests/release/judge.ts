/** Decides the outcome of a check from its process. One skipped test keeps a whole file from passing. */
import { listAssertions, skipReasons } from '../../image/dev/runner/count-assertions.ts';
import type { ProcessResult } from '../../image/dev/runner/run-job.ts';
import type { Result } from './record.ts';

const [maxRemarks, maxRemarkLength] = [10, 160];

export function judge(
  isTestFile: boolean,
  { output, failure }: Pick<ProcessResult, 'output' | 'failure'>,
): Pick<Result, 'outcome' | 'remarks'> {
  const { passed = [], failed = [] } = Object.groupBy(listAssertions(output), ({ outcome }) => outcome);
  // A file that `npm test` has passed at its second try is a failure here.
  const failures = isTestFile
    ? failed.map(({ name }) => name)
    : (output.match(/(?<=^(FAILED|FLAKY) +)\S.*/gm) ?? []);
  if (failures.length > 0) return { outcome: 'failed', remarks: shorten(failures) };
  if (failure !== null) return { outcome: 'failed', remarks: [failure] };
  const reasons = isTestFile ? skipReasons(output) : (output.match(/(?<=^SKIPPED ).*/gm) ?? []);
  if (reasons.length > 0) return { outcome: 'skipped', remarks: shorten(reasons) };
  if (isTestFile && passed.length === 0) return { outcome: 'failed', remarks: ['it has asserted nothing'] };
  return { outcome: 'passed', remarks: [] };
}

function shorten(texts: readonly string[]): string[] {
  const all = [...new Set(texts.map((text) => text.slice(0, maxRemarkLength)))];
  return all.length > maxRemarks ? [...all.slice(0, maxRemarks), 'and others'] : all;
}
