/** Reads a node's newest state from its files, and changes none of them. */
import { existsSync } from '../base/host/files.ts';
import { decodeConfiguration } from '../raft/configuration.ts';
import { realFiles } from './log/files.ts';
import { recoverLog } from './log/recovery.ts';
import { storagePaths } from './state-files.ts';
import { StateView } from './state-machine/reading.ts';
import { openStateMachine } from './state-machine/state-machine.ts';
import { openForReading, serializeState } from './state-machine/tables.ts';

/**
 * Returns null if the node has no state. After a power cut, and beside a running agent, `state.db` lacks up
 * to an hour of the log. Those entries are applied to a copy in memory, committed or not.
 * @throws StateError
 */
export async function readStoppedState(
  dataDirectory: string,
): Promise<({ readonly view: StateView } & Disposable) | null> {
  const { state, log } = storagePaths(dataDirectory);
  if (!existsSync(state) || !existsSync(log)) return null;
  const { entries } = (await recoverLog(realFiles, log)).replay;
  using opened = new DisposableStack();
  const connection = opened.adopt(openForReading(state), (one) => one.close());
  const view = new StateView(connection);
  const next = view.number('appliedIndex') + 1;
  if (!entries.some(({ index }) => index === next)) {
    const kept = opened.move();
    return { view, [Symbol.dispose]: () => kept.dispose() };
  }
  const machine = openStateMachine(serializeState(connection));
  machine.apply(
    entries.filter(({ index }) => index >= next),
    decodeConfiguration,
  );
  return { view: machine.view, [Symbol.dispose]: () => machine.close() };
}
