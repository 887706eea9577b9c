import t from 'tap';
import { fakeClock } from '../../testing/fake-clock.ts';
import type { CriClient } from './engine/cri-client.ts';
import { CriError, type CriErrorCode } from './engine/cri-error.ts';
import { followEngineHealth } from './engine-health.ts';

async function reportsOf(code: CriErrorCode, seconds: number): Promise<readonly string[]> {
  const clock = fakeClock();
  const version = async () => {
    if (clock.now() > 0 && clock.now() < seconds * 1000) throw new CriError(code, 'why');
  };
  const reports: string[] = [];
  const engine = { version } as unknown as CriClient;
  const { signal } = new AbortController();
  void followEngineHealth({ engine, onChange: (text) => reports.push(text), clock, signal });
  await clock.advance(300_000);
  return reports;
}

t.test(
  'followEngineHealth reports a dead engine and its return, but not a busy or restarting one',
  async (t) => {
    const outage = [/does not answer \(why\)/, /^$/];
    t.same(await reportsOf('unavailable', 30), []);
    t.same(await reportsOf('deadlineExceeded', 150), []);
    t.match(await reportsOf('unavailable', 55), outage);
    t.match(await reportsOf('unimplemented', 55), outage);
    t.match(await reportsOf('deadlineExceeded', 200), outage);
  },
);
