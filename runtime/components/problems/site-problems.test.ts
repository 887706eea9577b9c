import t from 'tap';
import type { Problem } from '../../base/problems/problem.ts';
import { delayOf, problemOf } from '../../base/problems/problem.ts';
import { partOfLabel } from '../manifest-labels.ts';
import { withApplications } from './site-problems.ts';

const none = { deployments: [], statefulSets: [], daemonSets: [], cronJobs: [], pods: [] };
const find = (some: object, others: Problem[] = []) => withApplications(others, { ...none, ...some });
const metadata = { namespace: 'shop', name: 'web', generation: 2 };
const set = (status: object, spec = {}) => ({
  metadata,
  spec: { replicas: 2, ...spec },
  status: { observedGeneration: 2, ...status },
});
const pod = (kind: string, waiting: object, image = 'example.net/web:2', labels = {}) => ({
  metadata: { ...metadata, labels, ownerReferences: [{ kind, name: 'web', controller: true }] },
  status: {
    containerStatuses: [
      { name: 'main', image, state: { waiting }, lastState: { terminated: { exitCode: 1 } } },
    ],
  },
});
const crashing = { reason: 'CrashLoopBackOff' };

t.test('a rollout counts although the old pods are ready, and is shown when it is stuck', async (t) => {
  const rolling = { replicas: 3, readyReplicas: 2, updatedReplicas: 1 };
  const delays = (some: object) => find(some).map((one) => `${one.code} ${one.subject} ${delayOf(one)}`);
  t.same(delays({ deployments: [set(rolling)] }), ['RolloutStuck Deployment shop/web 600']);
  t.same(delays({ deployments: [set(rolling)], pods: [pod('Deployment', crashing)] }), [
    'RolloutStuck Deployment shop/web 30',
  ]);
  const conditions = [{ type: 'Progressing', status: 'False' }];
  t.same(delays({ deployments: [set({ ...rolling, conditions })] }), ['RolloutStuck Deployment shop/web 0']);
  t.same(delays({ statefulSets: [set(rolling)] }), ['RolloutStuck StatefulSet shop/web 600']);
  const done = { replicas: 2, readyReplicas: 2, updatedReplicas: 2 };
  t.equal(find({ deployments: [set({ ...done, observedGeneration: 1 })] }).length, 1);
  t.same(
    find({
      deployments: [set(done), set(rolling, { paused: true }), set({}, { replicas: 0 })],
      statefulSets: [{ type: 'OnDelete' }, { rollingUpdate: { partition: 1 } }].map((updateStrategy) =>
        set(rolling, { updateStrategy }),
      ),
    }),
    [],
  );
});

t.test('only the failed Jobs of manifests count, and only the failing pods of addons', async (t) => {
  const status = { conditions: [{ type: 'Failed', status: 'True' }] };
  t.same(find({ jobs: [{ metadata, status }] }), []);
  t.has(find({ jobs: [{ metadata: { ...metadata, labels: { [partOfLabel]: 'a' } }, status }] }), [
    { code: 'JobFailed', subject: 'Job shop/web', isHealth: true },
  ]);
  const ofAddon = (waiting: object) =>
    find({ pods: [pod('Pod', waiting, '', { 'trivet/addon': 'monitoring' })] });
  t.has(ofAddon(crashing), [{ code: 'AddonPodFailing', subject: 'Addon monitoring' }]);
  t.same(ofAddon({ reason: 'ContainerCreating' }), []);
});

t.test('an unreachable registry is of the uplink, with its routes, but a missing image is not', async (t) => {
  const route = problemOf('RouteUnavailable', 'Ingress shop/web', { title: '503.', namespace: 'shop' });
  const lookup = 'failed to do request: dial tcp: lookup example.net: no such host';
  const pulling = (message: string, image?: string) =>
    pod('Deployment', { reason: 'ImagePullBackOff', message }, image);
  const flags = (...pods: object[]) =>
    find({ deployments: [set({})], pods }, [route]).map((one) => one.isOfUplink === true);
  t.same(flags(pulling(lookup)), [true, true]);
  t.same(flags(pulling('unexpected status from HEAD request: 500 Internal Server Error')), [true, true]);
  t.same(flags(pulling('example.net/web:2: not found')), [false, false]);
  t.same(flags(pulling(lookup, 'trivet.local/web:2')), [false, false]);
  t.same(flags(pulling(lookup), pod('Deployment', crashing)), [false, false]);
});

t.test('an application that is down comes before the route that it leaves without pods', async (t) => {
  const route = problemOf('RouteUnavailable', 'Ingress shop/web', { title: '503.', namespace: 'shop' });
  t.same(
    find({ deployments: [set({})] }, [route]).map(({ code }) => code),
    ['ApplicationDown', 'RouteUnavailable'],
  );
});
