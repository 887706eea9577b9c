/**
 * Notices when another program removes, empties or replaces one of the agent's tables in nftables. The reload
 * of many firewalls does that.
 */
import type { Clock } from '../../base/clock.ts';
import type { AskHelper } from '../../base/helper.ts';
import type { Log } from '../../base/logging/log.ts';
import { messageOf } from '../../base/message-of.ts';
import { repeat } from '../../base/repeat.ts';

/**
 * Sends text to `nft`. Await each call before the next one.
 * @param tables the owner's tables that have rules afterwards, such as `ip trivet-services`
 */
export type WriteRules = (input: string, tables: readonly string[]) => Promise<void>;

export interface KeptTables {
  /** @param onLost is called once after a successful write. The owner must then write everything again. */
  readonly keep: (owner: string, onLost: () => void) => WriteRules;
}

interface KeptTablesOptions {
  readonly ask: AskHelper;
  readonly clock: Clock;
  readonly log: Log;
  readonly signal: AbortSignal;
}

interface Written {
  /** The kernel gives each new table another handle. Null until the first check after a write. */
  readonly handles: Map<string, string | null>;
  readonly onLost: () => void;
}

const everyMilliseconds = 2_000;

interface KeptRulesOptions extends Pick<KeptTablesOptions, 'clock' | 'signal'> {
  readonly tables: KeptTables;
}

const writeMilliseconds = 1_000;
const retryMilliseconds = 5_000;

export function keepTables({ ask, clock, log, signal }: KeptTablesOptions): KeptTables {
  const written = new Map<string, Written>();
  const check = async (): Promise<void> => {
    const before = [...written];
    if (before.length === 0) return;
    const found = readHandles((await ask({ operation: 'listTables' })).text ?? '');
    for (const [owner, entry] of before) {
      // The list may be older than a write that has begun meanwhile.
      if (written.get(owner) !== entry) continue;
      const { handles, onLost } = entry;
      const lost = [...handles].find(
        ([table, handle]) => !found.has(table) || (handle ?? found.get(table)) !== found.get(table),
      );
      for (const table of handles.keys()) handles.set(table, found.get(table) ?? null);
      if (lost === undefined) continue;
      log.warn({ table: lost[0] }, 'another program has removed rules of this node; writing them again');
      written.delete(owner);
      onLost();
    }
  };
  const failure = 'the rules of this node cannot be checked';
  void repeat({ clock, log, signal, everyMilliseconds, failure }, check);
  return {
    keep: (owner, onLost) => async (input, tables) => {
      written.delete(owner);
      await ask({ operation: 'nft', input });
      const handles = new Map(tables.map((table) => [table, null]));
      if (tables.length === 0) return;
      written.set(owner, { handles, onLost });
      // Learn the handles now. The regular check reports a failure.
      check().catch(() => {});
    },
  };
}

function readHandles(list: string): ReadonlyMap<string, string> {
  return new Map([...list.matchAll(/^(.*) (\d+)$/gm)].map(([, table = '', handle = '']) => [table, handle]));
}

/**
 * Keeps tables whose whole text is written again after each change, and after their loss.
 * @param wanted returns text that replaces the owner's tables. It is called every second.
 */
export function keepRules({ tables, clock, signal }: KeptRulesOptions, owner: string, wanted: () => string) {
  const [attempted, written] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  let [inKernel, failure] = ['', ''];
  const send = tables.keep(owner, () => {
    inKernel = '';
  });
  const pause = () => (failure ? retryMilliseconds : writeMilliseconds);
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
