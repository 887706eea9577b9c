import t from 'tap';
import { heldRequests } from './cluster/amounts.ts';
import { choose, pod } from './testing/choose.ts';
import { testNode } from './testing/objects.ts';

t.test('a node that cannot write the objects of this release gets no pods', async (t) => {
  const on = (kubeletVersion: string): string => {
    const node = testNode('n');
    return choose(pod('p'), {
      nodes: [{ ...node, status: { ...(node.status as object), nodeInfo: { kubeletVersion } } }],
    });
  };
  t.match(on('v1.32.3+trivet.0.2.0'), /need an update of Trivet/);
  t.equal(on('v1.36.4+trivet.0.3.0'), 'n');
});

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
