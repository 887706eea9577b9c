import { utimesSync } from 'node:fs';
import t from 'tap';
import { ApiError } from '../kubernetes/api/status.ts';
import { fakeClock } from '../testing/fake-clock.ts';
import { tellRestart } from './api/restart-event.ts';
import { explainRestart, recordStart, recordStop } from './unplanned-restart.ts';

t.test('explainRestart reports only a boot that followed no shutdown', async (t) => {
  const directory = t.testdir({ 'boot.json': '\0\0', log: { '1.log': '' } });
  utimesSync(`${directory}/log/1.log`, 0, new Date('2090-01-01T10:00Z'));
  const start = (id: string, byWatchdog = false, uptimeMilliseconds = 60_000): string => {
    recordStart(directory, { id, byWatchdog, uptimeMilliseconds });
    return explainRestart(
      directory,
      { id, byWatchdog, uptimeMilliseconds },
      Date.parse('2090-01-01T12:01Z'),
    ).join();
  };
  t.equal(start('a'), '', 'a damaged record');
  t.equal(start('a'), '', 'only the agent has crashed');
  t.match(start('b'), /at 2090-01-01 12:00 UTC without a shutdown: it lost power.* 2090-01-01 10:00 UTC/);
  recordStop(directory);
  t.match(start('b'), 'without a shutdown', 'a restart of the agent keeps the report');
  t.match(start('c', true), 'its watchdog reset it');
  t.equal(start('c', true, 8 * 86_400_000), '', 'a week later');
  recordStop(directory);
  t.equal(start('d'), '');
});

t.test('tellRestart waits for the API, and accepts an event that exists', async (t) => {
  const clock = fakeClock();
  const events: unknown[] = [];
  const create = async (_: unknown, event: unknown) => {
    throw new ApiError(events.push(event) < 3 ? 'ServiceUnavailable' : 'AlreadyExists', '');
  };
  const { signal } = new AbortController();
  void tellRestart({
    client: { create },
    nodeName: () => 'n',
    bootId: 'b',
    explain: () => ['why'],
    clock,
    signal,
  });
  await clock.advance(60_000);
  t.equal(events.length, 3);
  t.match(events[2], { metadata: { name: 'n.b' }, reason: 'Rebooted', message: 'why' });
});
