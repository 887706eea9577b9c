import t from 'tap';
import { heldRequests } from './cluster/amounts.ts';

t.test('a pod holds its own request, and the larger size during a resize', async (t) => {
  const sized = (cpu: string) => ({ name: 'c', resources: { requests: { cpu } } });
  const held = (wanted: string, reason: string, more = {}) => {
    const containerStatuses = [{ ...sized('2'), image: '', imageID: '', ready: true, restartCount: 0 }];
    const conditions = [{ type: 'PodResizePending', status: 'True', reason }];
    return heldRequests(
      { spec: { containers: [sized(wanted)], ...more }, status: { containerStatuses, conditions } },
      new Map(),
    ).get('cpu');
  };
  t.strictSame(
    [held('1', ''), held('3', 'Deferred'), held('9', 'Infeasible'), held('2', '', sized('4'))],
    [2000, 3000, 2000, 4000],
  );
});
