import t from 'tap';
import { mayReportAlive, minLimit } from './watchdog-limit.ts';

const watchdogMilliseconds = 60_000;

t.test('minLimit depends on the load time, and is never below systemd’s limit', async (t) => {
  t.equal(minLimit(300, watchdogMilliseconds), watchdogMilliseconds);
  t.equal(minLimit(12_000, watchdogMilliseconds), 240_000);
  t.equal(minLimit(12_000, 0), 0, 'the limit is 0 if systemd does not watch the agent');
});

t.test(
  'mayReportAlive stops the watchdog notifications early, so that systemd restarts a hung agent at the limit',
  async (t) => {
    const mayAt = (silentMilliseconds: number, limitMilliseconds: number): boolean =>
      mayReportAlive({ silentMilliseconds, watchdogMilliseconds, limitMilliseconds });
    t.ok(mayAt(180_000, 240_000));
    t.notOk(mayAt(180_001, 240_000));
    t.notOk(
      mayAt(1, watchdogMilliseconds),
      'if the limit equals systemd’s timeout, a silent agent is never reported as alive',
    );
  },
);
