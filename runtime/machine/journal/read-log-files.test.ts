import { appendFileSync } from 'node:fs';
import t from 'tap';
import { type JournalOptions, logUnits } from './read-journal.ts';
import { readLogFiles } from './read-log-files.ts';

t.test('readLogFiles returns whole lines of this boot, and continues at its cursor', async (t) => {
  const start = 'b=1;agent=4;containerd=0;system=0';
  const directory = t.testdir({ start, agent: 'old\none\ntwo\nthr', containerd: 'engine\n', system: '' });
  const read = (options: Partial<JournalOptions>) =>
    readLogFiles(directory, { choice: logUnits.agent, after: null, maxBytes: 99, ...options });
  const { text, cursor } = await read({});
  t.equal(text, 'one\ntwo\n');
  t.has(await read({ choice: logUnits.system, lines: 2 }), { text: 'two\nengine\n' });
  t.has(await read({ maxBytes: 9 }), { text: 'two\n' });
  t.has(await read({ after: 'b=0;agent=0' }), { text }, 'a cursor of another boot');
  appendFileSync(`${directory}/agent`, 'ee\n');
  t.has(await read({ after: cursor }), { text: 'three\n' });
});
