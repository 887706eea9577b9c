/** Keeps tables whose whole text is written again after each change, and after their loss. */
import type { Clock } from '../../base/clock.ts';
import { messageOf } from '../../base/message-of.ts';
import { repeat } from '../../base/repeat.ts';
import type { KeptTables } from './kept-tables.ts';

interface KeptRulesOptions {
  readonly tables: KeptTables;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const everyMilliseconds = 1_000;
const retryMilliseconds = 5_000;

/** @param wanted returns text that replaces the owner's tables. It is called every second. */
export function keepRules({ tables, clock, signal }: KeptRulesOptions, owner: string, wanted: () => string) {
  const [attempted, written] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let [inKernel, failure] = ['', ''];
  const send = tables.keep(owner, () => {
    inKernel = '';
  });
  const pause = () => (failure ? retryMilliseconds : everyMilliseconds);
  void repeat({ clock, signal, everyMilliseconds: pause }, async () => {
    const rules = wanted();
    if (rules === inKernel) return;
    inKernel = rules;
    failure = await send(rules, tablesIn(rules)).then(() => '', messageOf);
    if (failure) inKernel = '';
    else written.resolve();
    attempted.resolve();
  });
  return {
    /** Resolves after the first attempt to write the rules. */
    attempted: attempted.promise,
    /** Resolves when the kernel has got rules for the first time. */
    written: written.promise,
    /** Why the latest rules are not in the kernel; '' if they are. */
    failure: () => failure.replace(/\n.*/s, ''),
  };
}

/** Returns the tables that these rules fill. */
function tablesIn(rules: string): readonly string[] {
  return rules.match(/(?<=^table ).*(?= \{$)/gm) ?? [];
}
