import { rmSync } from 'node:fs';
import t from 'tap';
import { withPrograms } from './engine.ts';
import { observeMachine } from './observe-machine.ts';
import { fakeMachine } from './testing/fake-machine.ts';

t.test('an archive is tried on a system without /usr/local, and nothing is left', async (t) => {
  const machine = fakeMachine(t);
  rmSync(machine.at('/usr/local'), { recursive: true });
  const before = machine.list();
  withPrograms(machine, { archive: '/engine.tar.gz', programs: observeMachine(machine).programs }, () => {});
  t.match(machine.commands.at(-1), `--directory ${machine.at('/usr/.trivet-trial-')}`);
  t.same(machine.list(), before);
});
