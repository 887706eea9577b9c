import { appendFileSync, renameSync } from 'node:fs';
import t from 'tap';
import { followContainers } from './follow-containers.ts';
import { formatSyslog } from './syslog-forwarder.ts';

t.test('followContainers follows a rotation, bounds a flood, and continues at its cursor', async (t) => {
  const directory = t.testdir({ 'shop_till-1_uid': { app: {} } });
  const file = `${directory}/shop_till-1_uid/app/0.log`;
  const now = Date.now();
  const line = (text: string, time = now - 1_000) => `${new Date(time).toISOString()} stdout F ${text}\n`;
  const follow = (after: string | null) =>
    followContainers(
      { directory, since: now - 5_000, pollMilliseconds: 1 },
      after,
      new AbortController().signal,
    );
  const entries = follow(null);
  const next = async () => (await entries.next()).value;
  appendFileSync(file, line('old', 0) + line('first') + line('sec').trimEnd());
  t.match(formatSyslog(await next(), 'oslo-1', 999), /^<14>1 \S+ oslo-1 app shop\/till-1 - - first$/);
  appendFileSync(file, 'ond\n');
  renameSync(file, `${file}.1`);
  appendFileSync(file, line('third'));
  t.has([await next(), await next()], [{ MESSAGE: 'second' }, { MESSAGE: 'third' }]);
  appendFileSync(file, line('x'.repeat(1_000)).repeat(2_000) + line('last'));
  const flood = [await next()];
  while (flood.at(-1).MESSAGE !== 'last') flood.push(await next());
  t.match(flood[0].MESSAGE, /bytes of this log were skipped/);
  t.ok(flood.length < 260);
  appendFileSync(file, line('later', Date.now()));
  t.has((await follow(flood.at(-1).__CURSOR).next()).value, { MESSAGE: 'later' });
});
