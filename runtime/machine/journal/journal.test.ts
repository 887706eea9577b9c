import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { readJournal } from './read-journal.ts';
import { type Saving, saveRegularly } from './save-regularly.ts';
import { SavedLog } from './saved-log.ts';

const [firstBoot, secondBoot] = ['a'.repeat(32), 'b'.repeat(32)] as const;
const choice: readonly string[] = [];

t.test('readJournal returns whole lines and the cursor, and only the end of a long log', async (t) => {
  const directory = t.testdir();
  const { PATH } = process.env;
  t.teardown(() => {
    process.env.PATH = PATH;
  });
  process.env.PATH = `${directory}:${PATH}`;
  const answerWith = (script: string): void => {
    writeFileSync(path.join(directory, 'journalctl'), `#!/bin/sh\n${script}\n`);
    chmodSync(path.join(directory, 'journalctl'), 0o755);
  };
  answerWith('echo "$@"; echo "-- cursor: s=1;i=2"');
  const first = await readJournal({ choice: ['--unit=x'], after: null, lines: 5, maxBytes: 1_000 });
  t.match(first, { text: /--boot --lines=5 --unit=x\n$/, cursor: 's=1;i=2' });
  t.match(await readJournal({ choice, after: 's=1', maxBytes: 1_000 }), { text: /--after-cursor=s=1\n$/ });
  answerWith('seq 100000; echo "-- cursor: s=3"');
  const { text, cursor } = await readJournal({ choice, after: null, maxBytes: 100 });
  t.equal(cursor, 's=3');
  t.match(text, /^999\d\d\n[\d\n]*\n100000\n$/);
  answerWith('exit 1');
  t.same(await readJournal({ choice, after: 's=1', maxBytes: 100 }), { text: '', cursor: 's=1' });
  answerWith('echo "no such place" >&2; exit 1');
  await t.rejects(readJournal({ choice, after: null, maxBytes: 100 }), {
    message: 'journalctl: no such place',
  });
});

t.test('SavedLog keeps the latest messages of earlier boots in two files', async (t) => {
  const directory = path.join(t.testdir(), 'log');
  let messages: readonly string[] = [];
  const open = (boot: string): SavedLog =>
    new SavedLog({
      directory,
      boot,
      read: async ({ after }) => {
        const seen = Number(/i=(\d+)/.exec(after ?? '')?.[1] ?? 0);
        const text = messages.slice(seen).map((message) => `${message}\n`);
        return { text: text.join(''), cursor: `i=${messages.length};b=${boot}` };
      },
    });
  const first = open(firstBoot);
  t.equal(first.readEarlier(), '');
  await first.save();
  t.throws(() => readdirSync(directory), 'without messages, no file is written');
  messages = ['one'];
  await first.save();
  messages = ['one', 'two'];
  await first.save();
  await first.save();
  t.equal(
    readFileSync(path.join(directory, 'current.log'), 'utf8')
      .match(/one|two/g)
      ?.join(' '),
    'one two',
  );
  t.equal(first.readEarlier(), '', 'messages of this boot are left out');
  messages = ['three'];
  const second = open(secondBoot);
  await second.save();
  t.equal(second.readEarlier(), 'one\ntwo\n');
  t.equal(open('c'.repeat(32)).readEarlier(), 'one\ntwo\n-- the machine has started again --\nthree\n');
  for (let count = 0; count < 40; count += 1) {
    messages = [...messages, `${count} ${'x'.repeat(50_000)}`];
    await second.save();
  }
  const sizes = readdirSync(directory).map((name) => statSync(path.join(directory, name)).size);
  t.equal(sizes.length, 2);
  t.ok(
    sizes.every((size) => size <= 512 * 1024),
    String(sizes),
  );
  t.match(open('c'.repeat(32)).readEarlier(), /\n39 x+\n$/);
});

/** Runs `saveRegularly` with a simulated clock. Returns the number of saves. */
function simulate(everySecond: (saving: Saving, second: number) => void, seconds: number): number {
  let nowMilliseconds = 0;
  const waiting = new Set<{ readonly atMilliseconds: number; readonly run: () => void }>();
  const saving = saveRegularly({
    save: async () => {},
    nowMilliseconds: () => nowMilliseconds,
    after: (milliseconds, run) => {
      const timer = { atMilliseconds: nowMilliseconds + milliseconds, run };
      waiting.add(timer);
      return () => void waiting.delete(timer);
    },
  });
  let saves = 0;
  for (let second = 1; second <= seconds; second += 1) {
    nowMilliseconds = second * 1_000;
    everySecond(saving, second);
    for (const timer of waiting) {
      if (timer.atMilliseconds > nowMilliseconds || !waiting.delete(timer)) continue;
      timer.run();
      saves += 1;
    }
  }
  return saves;
}

t.test('saveRegularly saves soon after a warning, and limits the saves of a day', async (t) => {
  const day = 86_400;
  t.equal(
    simulate(() => {}, 10),
    1,
    'the log is saved soon after the start',
  );
  t.equal(
    simulate((saving, second) => second === 20 && saving.hurry(), 30),
    2,
    'the log is saved soon after a warning',
  );
  t.equal(
    simulate(() => {}, day),
    145,
    'the log is saved every ten minutes',
  );
  const most = simulate((saving) => saving.hurry(), day);
  t.ok(most > 280 && most <= 300, `${most} saves with a warning every second`);
});
