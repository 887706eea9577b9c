/** Lets a copy evaluate the recording rules, and stores the results in it. */
import { type AskCopy, query } from './ask-copy.ts';
import { type Rule, ruleGroups } from './rules.ts';

/** A group that fails does not hold up the others. Rejects with the first error. */
export async function recordRules(ask: AskCopy): Promise<void> {
  const errors: unknown[] = [];
  for (const group of ruleGroups) await recordGroup(ask, group).catch((error) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

async function recordGroup(ask: AskCopy, rules: readonly Rule[]): Promise<void> {
  const named = rules.map(([name, expression]) => `alias(${expression},"${name}")`);
  const lines = (await query(ask, `union(${named.join(',')})`))
    .filter(({ value }) => Number.isFinite(Number(value[1])))
    .map(({ metric, value: [seconds, value] }) =>
      JSON.stringify({ metric, values: [Number(value)], timestamps: [Math.round(seconds * 1000)] }),
    );
  if (lines.length > 0) await ask('/api/v1/import', lines.join('\n'));
}
