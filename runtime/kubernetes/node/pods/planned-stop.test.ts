import t from 'tap';
import { realClock } from '../../../base/clock.ts';
import { createLog } from '../../../base/logging/log.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { podUidLabel } from './labels.ts';
import { PlannedStop } from './planned-stop.ts';

const podOf = (uid: string, terminationGracePeriodSeconds: number, more = {}) => ({
  metadata: { uid },
  spec: { containers: [], restartPolicy: 'Always', terminationGracePeriodSeconds, ...more },
});

t.test(
  'PlannedStop gives grace periods of up to five minutes, and resumes if the machine stays on',
  async (t) => {
    const pods = [podOf('critical', 20, { priority: 2e9 }), podOf('till', 60), podOf('slow', 3_600)];
    const running = new Set(pods.map(({ metadata }) => metadata.uid));
    const listContainers = async () => ({
      containers: [...running].map((id) => ({ id, labels: { [podUidLabel]: id } })),
    });
    const ended: string[] = [];
    const resumed = Promise.withResolvers<string>();
    const planned = new PlannedStop({
      engine: { listContainers } as unknown as CriClient,
      directories: null as never,
      pods: () => pods as never,
      ends: {
        end: ({ containerId, graceSeconds }) => {
          ended.push(`${containerId} ${graceSeconds}`);
          running.delete(containerId);
        },
        forget: () => {},
      },
      onResume: resumed.resolve,
      clock: realClock,
      log: createLog(() => {}, 'warn'),
      signal: new AbortController().signal,
    });
    await planned.stop(50);
    t.strictSame(ended, ['till 60', 'slow 300', 'critical 20']);
    t.equal(planned.isHolding, true);
    await resumed.promise;
    t.equal(planned.isHolding, false);
  },
);
