import t from 'tap';
import { AdminError } from '../admin/client.ts';
import type { ClusterStatus } from '../admin/protocol.ts';
import { describePoint, type PointFacts } from '../components/problems/describe-point.ts';
import { formatSinglePoints, withSinglePoints } from './single-points.ts';

const status = { leader: 'a', nodes: [{}, {}, {}] } as unknown as ClusterStatus;
const point = (name: string, more: Partial<PointFacts> = {}) =>
  describePoint({
    kind: 'Deployment',
    namespace: 'shop',
    name,
    node: 'n1',
    pods: 2,
    cause: 'onePod',
    ...more,
  });

async function linesFor(answer: () => unknown): Promise<readonly string[]> {
  const client = { request: async () => answer() as never, close: () => {} };
  return formatSinglePoints(await withSinglePoints(status, async () => client));
}

t.test('the status says which workloads return, and what to do', async (t) => {
  const workloads = [
    point('db', { kind: 'Data\u001bbase', cause: 'localClaim', claim: 'data' }),
    point('web', { cause: 'together' }),
    ...[...'abcdefg'].map((name) => point(name)),
  ];
  t.strictSame(await linesFor(() => ({ stopped: 9, stayDown: 1, workloads, isComplete: true })), [
    'at risk:   9 workloads would stop with one lost machine, and 1 would stay down.',
    '           Data\\u001bbase shop/db stays down without n1: its PVC data is only there.',
    '             With the addon storage: trivet volumes move shop/data --to-class replicated',
    '           Deployment shop/web moves to another machine if n1 fails, and is down until then: all its 2 ready pods run on n1.',
    '             To spread them: kubectl -n shop rollout restart deployment/web',
    `           With one pod, which returns by itself: ${[...'abcde'].map((name) => `Deployment shop/${name}`).join(', ')}.`,
    '           And 2 more: trivet status --json',
  ]);
});

t.test('a safe site and an earlier version add no line, but a failure does', async (t) => {
  t.strictSame(await linesFor(() => ({ stopped: 0, stayDown: 0, workloads: [], isComplete: true })), []);
  t.strictSame(await linesFor(() => Promise.reject(new AdminError('refused', 'no', 'unknownMethod'))), []);
  t.strictSame(await linesFor(() => Promise.reject(new AdminError('timeout', 'Too slow.'))), [
    'at risk:   The workloads were not examined: Too slow.',
  ]);
});
