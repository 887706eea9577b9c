import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listerOf } from '../../client/machinery/object-index.ts';
import { clusterState } from '../cluster/cluster-state.ts';
import { podFacts } from '../cluster/pod-facts.ts';
import { readProfile } from '../profiles/read-profiles.ts';
import { testNode, testPod } from '../testing/objects.ts';
import { findVictims } from './find-victims.ts';

interface Running {
  readonly name: string;
  readonly cpu: string;
  readonly priority: number;
  readonly app?: string;
  readonly startedMilliseconds?: number;
}

/**
 * Returns the node and the victims for a pod with priority 10 that needs 2 CPUs. Each node has 4.
 * @param nodes the pods of each node
 */
function find(
  nodes: Readonly<Record<string, readonly Running[]>>,
  budgets: readonly ApiObject[] = [],
): string {
  const lister = listerOf<never>([]);
  const state = clusterState({
    services: lister,
    namespaces: lister,
    claims: lister,
    volumes: lister,
    classes: lister,
    csiNodes: lister,
  });
  const started = new Map<string, number>();
  for (const [node, pods] of Object.entries(nodes)) {
    state.putNode(testNode(node));
    for (const { name, cpu, priority, app = 'web', startedMilliseconds = 0 } of pods) {
      const metadata = { uid: name };
      const pod = testPod(name, { requests: { cpu }, labels: { app }, metadata, spec: { priority } });
      state.putPod(podFacts(pod), node);
      started.set(name, startedMilliseconds);
    }
  }
  const sums = (): string =>
    JSON.stringify(state.snapshot.nodes.map(({ requested }) => [...requested].sort()));
  const before = sums();
  const pod = podFacts(testPod('new', { requests: { cpu: '2' }, spec: { priority: 10 } }));
  const found = findVictims(pod, Object.keys(nodes), {
    state,
    profile: readProfile({}),
    budgetsIn: () => budgets,
    startedMilliseconds: ({ name }) => started.get(name) ?? 0,
  });
  t.equal(sums(), before, 'findVictims does not change the state');
  return found === null ? 'none' : `${found.nodeName}: ${found.pods.map(({ name }) => name).join(' ')}`;
}

const budget = (disruptionsAllowed: number, app = 'web'): ApiObject => ({
  kind: 'PodDisruptionBudget',
  apiVersion: 'policy/v1',
  metadata: { name: app, namespace: 'd' },
  spec: { selector: { matchLabels: { app } } },
  status: { disruptionsAllowed },
});

t.test('findVictims chooses as few pods as possible, and prefers pods with a low priority', async (t) => {
  const small = { name: 'small', cpu: '1', priority: 0 };
  const large = { name: 'large', cpu: '3', priority: 0 };
  t.equal(
    find({ n: [{ name: 'same', cpu: '4', priority: 10 }] }),
    'none',
    'a pod with the same priority is not preempted',
  );
  t.equal(find({ n: [small, large] }), 'n: large', 'deleting only the small pod would free too few CPUs');
  t.equal(
    find({
      n: [
        { ...large, cpu: '2', priority: 1 },
        { ...small, cpu: '2' },
      ],
    }),
    'n: small',
    'the pod with the lowest priority is the victim',
  );
  t.equal(
    find({ a: [{ name: 'a', cpu: '4', priority: 5 }], b: [{ name: 'b', cpu: '4', priority: 4 }] }),
    'b: b',
    'the node whose victims have the lower priority is chosen',
  );
  const four = (name: string, startedMilliseconds: number): Running => ({
    name,
    cpu: '4',
    priority: 0,
    startedMilliseconds,
  });
  t.equal(find({ a: [four('a', 1)], b: [four('b', 2)] }), 'b: b', 'the pod that started last is the victim');
});

t.test('findVictims respects disruption budgets if possible', async (t) => {
  const web = { name: 'web', cpu: '2', priority: 0 };
  const batch = { name: 'batch', cpu: '2', priority: 5, app: 'batch' };
  t.equal(find({ n: [web, batch] }, [budget(0)]), 'n: batch');
  t.equal(find({ n: [web, batch] }, [budget(1)]), 'n: web', 'the budget allows the deletion');
  t.equal(
    find({ n: [web, batch] }, [budget(0), budget(0, 'batch')]),
    'n: web',
    'if every choice violates a budget, the priority decides',
  );
  t.equal(find({ a: [{ ...web, cpu: '4' }], b: [{ ...batch, cpu: '4' }] }, [budget(0)]), 'b: batch');
});
