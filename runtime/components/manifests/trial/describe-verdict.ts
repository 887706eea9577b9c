/** Words the verdict on a release. Commands use it too, so it imports nothing. Pure. */

const headlines: Readonly<Record<string, string>> = {
  trial: 'is on trial',
  passed: 'has passed its trial',
  undoing: 'is being undone',
  undone: 'was undone',
  postponed: 'was undone for now',
  stopped: 'has failed, and is still applied',
};

export function describeVerdict({
  origin,
  outcome,
  reason,
}: Readonly<Record<'origin' | 'outcome' | 'reason', string>>): string {
  return `The release of ${origin} ${headlines[outcome] ?? outcome}. ${reason}`.trim();
}
