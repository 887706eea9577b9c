import { spawnSync } from 'node:child_process';
import { openSync, readFileSync, readSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { ConsoleTerminal, consoleDevices } from './terminals.ts';

t.test('consoleDevices replaces tty0 with /dev/tty1, and ignores invalid names', async (t) => {
  t.same(consoleDevices('tty0 ttyS0\n'), ['/dev/tty1', '/dev/ttyS0']);
  t.same(consoleDevices('hvc0'), ['/dev/hvc0']);
  t.same(consoleDevices(''), []);
  t.same(consoleDevices('../etc/passwd ttyAMA0'), ['/dev/ttyAMA0']);
});

t.test('ConsoleTerminal writes to a serial line at most every ten seconds', async (t) => {
  const file = path.join(t.testdir({ line: '' }), 'line');
  const terminal = new ConsoleTerminal(file);
  const said = (): string => readFileSync(file, 'utf8');
  terminal.show(['role:      a'], 0);
  t.equal(said(), 'status | role:      a\n');
  writeFileSync(file, '');
  terminal.show(['role:      b'], 5_000);
  terminal.show(['role:      c'], 9_999);
  t.equal(said(), '');
  terminal.show(['role:      c'], 10_000);
  t.match(said(), /\0*status \| role: {6}c\n$/);
  terminal.close();
});

t.test('ConsoleTerminal does not wait for a blocked device, and continues later', async (t) => {
  const pipe = path.join(t.testdir({}), 'pipe');
  spawnSync('mkfifo', [pipe]);
  // The pipe is opened for reading and writing, because opening it for reading alone would wait for a writer.
  const reader = openSync(pipe, 'r+');
  const terminal = new ConsoleTerminal(pipe);
  const long = Array.from({ length: 2_000 }, (_, i) => `warning:   ${i} ${'x'.repeat(60)}`);
  terminal.show(long, 0);
  terminal.show(['role:      a'], 20_000);
  const read = (): string => {
    const buffer = Buffer.alloc(70_000);
    return buffer.toString('latin1', 0, readSync(reader, buffer));
  };
  let all = read();
  for (let i = 1; i < 10; i += 1) {
    terminal.show(['role:      b'], 20_000 * (i + 1));
    if (all.endsWith('none any more\n')) break;
    all += read();
  }
  t.match(all, 'warning:   1999', 'a partly written text is completed');
  t.match(all, 'status | role:      b\nstatus | warning:   none any more\n');
  t.notMatch(all, 'role:      a', 'outdated entries are left out');
  terminal.close();
});
