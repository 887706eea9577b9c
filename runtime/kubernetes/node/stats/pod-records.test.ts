import t from 'tap';
import type { ObservedPod } from '../plan/observed.ts';
import { PodRecords } from './pod-records.ts';

t.test('PodRecords counts each end of a container once, and lists what runs', async (t) => {
  const records = new PodRecords(
    () => 0,
    () => {},
  );
  const metadata = { uid: 'u', name: 'p', namespace: 'd' };
  const see = (...states: readonly string[]) => {
    const containers = states.map((state, id) => ({
      id,
      state,
      name: 'c',
      image: 'i',
      exitCode: 3,
      reason: 'Error',
    }));
    records.put({ pod: { metadata }, sandboxes: [{ isReady: true }], containers } as unknown as ObservedPod);
  };
  see('exited', 'running');
  t.strictSame(records.runningPods(), [{ metadata, spec: { containers: [{ name: 'c', image: 'i' }] } }]);
  see('exited', 'exited');
  see('exited', 'exited', 'exited');
  t.strictSame(await records.terminations.read(), [
    { labels: { container_type: 'container', exit_code: '3', reason: 'Error' }, value: 2 },
  ]);
});
