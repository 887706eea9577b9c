/** Shows the plan of a restore, and checks that the operator has consented to its risks. */

import { textOfLines } from '../../base/terminal-output.ts';
import type { PlanItem } from '../../cluster/backup/restore-plan.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { CommandError } from '../words/command-error.ts';
import { keyOf } from '../words/option-rules.ts';

const remedies: Readonly<Record<NonNullable<PlanItem['needs']>, string>> = {
  '--allow-other-release':
    'The backup’s data may be newer than the running release. Bring the backup’s release back first, or choose an earlier backup. If the running release can use this data, add --allow-other-release.',
  '--allow-live-copy':
    'A program would start on files that were copied while they changed. Choose another backup, or add --allow-live-copy, and then check the data or load its dump.',
};

/**
 * Returns whether the restore goes on. The plan goes to stderr then, so that scripts read only the result.
 * @throws CommandError if a consent is missing
 */
export function showPlan(input: Input, plan: readonly PlanItem[]): boolean {
  const lines = plan.map(
    ({ topic, text, needs }) => `${`${topic}:`.padEnd(11)}${text}${needs ? ` (needs ${needs})` : ''}`,
  );
  if (input.flag('dryRun')) {
    print(input, { plan }, [...lines, 'Nothing was changed, because of --dry-run.']);
    return false;
  }
  const missing = new Set(plan.flatMap(({ needs }) => (needs && !input.flag(keyOf(needs)) ? needs : [])));
  if (!input.flag('json') || missing.size > 0) process.stderr.write(textOfLines(lines));
  if (missing.size === 0) return true;
  throw new CommandError(`Nothing was changed. ${[...missing].map((one) => remedies[one]).join(' ')}`);
}

export function backupItem({ id, madeAt }: { readonly id?: string; readonly madeAt: string }): PlanItem {
  return { topic: 'backup', text: `${id ? `${id}, ` : ''}made ${madeAt}` };
}
