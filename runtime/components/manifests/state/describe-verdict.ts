/** Words the verdict on a release. Commands use it too, so it imports nothing. Pure. */

const headlines: Readonly<Record<string, string>> = {
  trial: 'is on trial',
  passed: 'has passed its trial',
  undoing: 'is being rolled back',
  undone: 'was rolled back',
  postponed: 'was rolled back for now',
  stopped: 'has failed, and is still applied',
};

interface Described extends Readonly<Record<'origin' | 'outcome' | 'reason', string>> {
  readonly unrepaired?: string | undefined;
}

export function describeVerdict({ origin, outcome, reason, unrepaired }: Described): string {
  if (unrepaired)
    return `The rollback of ${origin} has not repaired the site yet. ${unrepaired} ${reason}`.trim();
  return `The release of ${origin} ${headlines[outcome] ?? outcome}. ${reason}`.trim();
}
