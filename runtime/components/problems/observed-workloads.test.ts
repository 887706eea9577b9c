import t from 'tap';
import { applicationProblems, type Workloads } from './application-problems.ts';
import { circumstancesOf, observeWorkloads } from './observed-workloads.ts';
import { deployment, pod, restartedPod } from './testing/shop.ts';
import { statusOf } from './testing/statuses.ts';

function textsOf(pods: readonly object[], now: number, offline: readonly string[] = []): string {
  const all = {
    deployments: [deployment],
    statefulSets: [],
    daemonSets: [],
    cronJobs: [],
    pods,
  } as unknown as Workloads;
  const problems = applicationProblems(observeWorkloads(all, { now, offline }));
  return problems.map(({ title, advice }) => `${title} ${advice}`).join('\n');
}

t.test('a crashing container stays a problem until it has outlasted its previous run', async (t) => {
  t.equal(
    textsOf([restartedPod()], 2_000),
    'Deployment shop/web is down. The container web keeps ending with exit code 3.',
  );
  t.equal(textsOf([restartedPod()], 10_000), '');
  t.equal(textsOf([restartedPod()], -86_400_000), '', 'a wrong clock does not make it last');
  for (const ended of [
    { exitCode: 143 },
    { reason: 'Unknown', exitCode: 255 },
    { exitCode: 3, startedAt: '1960' },
  ])
    t.equal(textsOf([restartedPod(ended)], 2_000), '', JSON.stringify(ended));
});

t.test('an application is down because its machine is offline, whatever the API says', async (t) => {
  const because = /^Deployment shop\/web is down, because node-1 is offline\./;
  const waiting = (message: string, spec = {}) => ({
    ...pod,
    spec,
    status: { conditions: [{ type: 'PodScheduled', status: 'False', message }] },
  });
  t.match(textsOf([pod], 0, ['node-1']), because);
  t.match(
    textsOf([{ ...pod, metadata: { ...pod.metadata, deletionTimestamp: '2026' } }], 0, ['node-1']),
    because,
  );
  t.match(
    textsOf([waiting("2 node(s) didn't match PersistentVolume's node affinity")], 0, ['node-1']),
    because,
  );
  t.match(
    textsOf([waiting('', { nodeSelector: { 'kubernetes.io/hostname': 'node-1' } })], 0, ['node-1']),
    because,
  );
  t.notMatch(textsOf([waiting('3 Insufficient memory')], 0, ['node-1']), 'because');
  t.equal(textsOf([pod], 0, ['node-2']), '');
});

t.test('circumstancesOf calls a machine offline only if the leader says so', async (t) => {
  const status = statusOf('node-1', [], ['node-3']);
  t.same(circumstancesOf(status).offline, ['node-3']);
  t.same(circumstancesOf({ ...status, time: null }).offline, []);
  const namesake = { ...status.nodes[0]!, name: 'node-3' };
  t.same(circumstancesOf({ ...status, nodes: [...status.nodes, namesake] }).offline, []);
});

t.test('a program that does not exist is named as the cause', async (t) => {
  const terminated = { reason: 'StartError', exitCode: 128, message: 'exec: "tilll": not found' };
  const status = { containerStatuses: [{ name: 'web', state: { terminated } }] };
  t.match(textsOf([{ ...pod, status }], 0), 'The container web cannot start: exec: "tilll": not found.');
});
