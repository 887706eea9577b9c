/**
 * Opens a node's log and state when the node starts, and checks whether they can be trusted and fit together.
 * If a node has lost acknowledged data, it must not continue under its old identity.
 */
import type { Configuration, LogIndex, NodeId, SnapshotMeta, Term } from '../raft/types.ts';
import { type LogStorage, type LogStorageOptions, openLogStorage } from './log/log-storage.ts';
import type { Applied, StateMachine } from './state-machine/state-machine.ts';
import { StateError } from './state-machine/tables.ts';
import type { StateStorage } from './state-storage.ts';

export const blankBase: SnapshotMeta = {
  index: 0 as LogIndex,
  term: 0 as Term,
  configuration: { voters: [], outgoing: [], learners: [] },
};

/** The node's data is damaged and cannot be repaired locally. The node must join again as a new node. */
export class DamagedError extends Error {
  override readonly name = 'DamagedError';
}

export interface RecoveredStorage {
  readonly log: LogStorage;
  readonly machine: StateMachine;
  /**
   * The log position just before `entries`. Usually this is the base of the log. If the state's last applied
   * entry is missing from the log, the position of that entry is used instead.
   */
  readonly base: SnapshotMeta;
  readonly entries: LogStorage['recovered']['entries'];
}

/**
 * Opens the log and the state and makes them consistent. `founder` is set only for the node that creates the
 * cluster, at its first start. Throws `DamagedError`, `StateError` or `LogStorageError`.
 */
export async function recoverStorage(
  logOptions: LogStorageOptions,
  state: StateStorage,
  founder: NodeId | null,
): Promise<RecoveredStorage> {
  state.finishReplacing();
  const log = await openLogStorage(logOptions);
  const { recovered } = log;
  if (recovered.damaged !== null)
    throw new DamagedError(`The consensus log is damaged: ${recovered.damaged}.`);
  const machine = openState(state, recovered.base);
  const lastIndex = recovered.entries.at(-1)?.index ?? recovered.base.index;
  const applied = machine.applied();
  if (founder !== null && lastIndex === 0 && recovered.base.configuration.voters.length === 0) {
    return foundStorage(log, machine, founder);
  }
  if (applied.index < recovered.base.index) {
    throw new DamagedError(
      `The state ends at entry ${applied.index}, before the log begins (${recovered.base.index}).`,
    );
  }
  if (agrees(recovered, applied)) {
    return { log, machine, base: recovered.base, entries: recovered.entries };
  }
  // In all other cases, a snapshot was installed, but the power failed before the log recorded it. The state
  // has everything that the log lacks. Any log entry at the snapshot's index has a different term than the
  // snapshot. So that entry and all later ones were never committed, and can be dropped.
  const configuration = machine.configuration() ?? recovered.base.configuration;
  const base = { ...applied, configuration };
  await log.reset(base);
  return { log, machine, base, entries: [] };
}

/** Whether the log contains the last applied entry of the state, or starts directly after it. */
function agrees({ base, entries }: LogStorage['recovered'], applied: Applied): boolean {
  if (applied.index === base.index) return true;
  return entries[applied.index - base.index - 1]?.term === applied.term;
}

async function foundStorage(
  log: LogStorage,
  machine: StateMachine,
  founder: NodeId,
): Promise<RecoveredStorage> {
  const configuration: Configuration = { voters: [founder], outgoing: [], learners: [] };
  // If the cluster is created from the state of another cluster, its log continues at the index and term of
  // that state.
  const { index, term } = machine.applied();
  const base = { index, term, configuration };
  const hardState = index === 0 ? null : { term, vote: null, commit: index };
  await log.append({ hardState, base, entries: [] });
  machine.setInitialConfiguration(configuration);
  return { log, machine, base, entries: [] };
}

/**
 * Opens the state. If the state is damaged and the log still has its first entry, replaces the state by an
 * empty one: the node then applies the whole log again.
 */
function openState(state: StateStorage, base: SnapshotMeta): StateMachine {
  try {
    return state.open();
  } catch (error) {
    if (!(error instanceof StateError) || error.code !== 'corrupt') throw error;
    if (base.index > 0) throw new DamagedError(error.message);
    state.remove();
    return state.open();
  }
}
