import t from 'tap';
import { applicationProblems, type Workloads } from './application-problems.ts';

const none = { deployments: [], statefulSets: [], daemonSets: [], cronJobs: [], pods: [] };
const lines = (some: object): string[] =>
  applicationProblems({ ...none, ...some } as Workloads).map(
    ({ title, advice, command }) => `${title} ${advice} ${command}`,
  );
const named = (name: string, kind?: string, owner?: string) => ({
  name,
  namespace: 'shop',
  labels: { 'pod-template-hash': 'abc' },
  ownerReferences: kind ? [{ kind, name: owner, controller: true }] : [],
});

t.test('applicationProblems names the application once, with the cause', async (t) => {
  const crashing = {
    name: 'app',
    state: { waiting: { reason: 'CrashLoopBackOff' } },
    lastState: { terminated: { exitCode: 3 } },
  };
  const pods = ['web-1', 'web-2'].map((name) => ({
    metadata: named(name, 'ReplicaSet', 'web-abc'),
    status: { containerStatuses: [crashing] },
  }));
  t.same(lines({ pods, deployments: [{ metadata: named('web'), spec: { replicas: 2 } }] }), [
    'Deployment shop/web is down. The container app keeps ending with exit code 3. kubectl -n shop logs web-1 -c app',
  ]);
  t.same(lines({ deployments: [{ metadata: named('web'), spec: { replicas: 0 } }] }), []);
});

t.test('applicationProblems counts the pods of operators, but not those of Jobs', async (t) => {
  const unscheduled = { type: 'PodScheduled', status: 'False', message: 'Insufficient memory.' };
  const pods = [
    { metadata: named('db-1', 'Cluster', 'db'), status: { conditions: [{ type: 'Ready', status: 'True' }] } },
    { metadata: named('db-2', 'Cluster', 'db'), status: { conditions: [unscheduled] } },
    { metadata: named('init-1', 'Job', 'init') },
    { metadata: named('done'), status: { phase: 'Succeeded' } },
  ];
  t.same(lines({ pods }), [
    'Cluster shop/db has only 1 of 2 pods ready. No machine can take its pod: Insufficient memory. kubectl -n shop describe pod db-2',
  ]);
});

t.test('a CronJob has failed until a later run succeeds', async (t) => {
  const failed = {
    metadata: named('dump-1', 'CronJob', 'dump'),
    status: { startTime: '2026-01-02', conditions: [{ type: 'Failed', status: 'True' }] },
  };
  for (const [lastSuccessfulTime, active, jobs, count] of [
    ['2026-01-01', [], [], 1],
    ['2026-01-01', [{}], [], 0],
    ['2026-01-01', [{}], [failed], 1],
    ['2026-01-03', [{}], [failed], 0],
    ['2026-01-05', [], [failed], 0],
  ] as const) {
    const status = { lastScheduleTime: '2026-01-04', lastSuccessfulTime, active };
    t.equal(lines({ jobs, cronJobs: [{ metadata: named('dump'), status }] }).length, count);
  }
});
