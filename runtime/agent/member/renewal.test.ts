import path from 'node:path';
import t from 'tap';
import { openLogStorage } from '../../datastore/log/log-storage.ts';
import { batch } from '../../datastore/log/testing/entries.ts';
import { storagePaths } from '../../datastore/state-files.ts';
import { openStateMachine } from '../../datastore/state-machine/state-machine.ts';
import {
  applyAll,
  bytes,
  entriesFor,
  put,
  text,
  transaction,
} from '../../datastore/state-machine/testing/machine.ts';
import { copyOwnState } from './renewal.ts';

function readValue(file: string, key: string): string {
  const machine = openStateMachine(file);
  const [item] = machine.view.items({ key: bytes(key) });
  machine.close();
  return item === undefined ? 'none' : text(item.value);
}

t.test('copyOwnState adds the newest log entries to the copy, and leaves the state unchanged', async (t) => {
  const directory = t.testdir();
  const paths = storagePaths(directory);
  const machine = openStateMachine(paths.state);
  applyAll(machine, transaction(put('a', 'committed')));
  const entries = entriesFor(machine, [transaction(put('a', 'perhaps committed'))]);
  machine.close();
  const log = await openLogStorage({ directory: paths.log });
  const base = { index: 1, term: 1, configuration: { voters: [], outgoing: [], learners: [] } } as never;
  await log.append(batch({ base, entries }));
  await log.close();
  await copyOwnState(directory);
  t.equal(readValue(path.join(directory, 'renewal/state.db'), 'a'), 'perhaps committed');
  t.equal(
    readValue(paths.state, 'a'),
    'committed',
    'the original state does not contain the uncommitted entry, which the cluster may still replace',
  );
});
