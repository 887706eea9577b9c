import t from 'tap';
import { type ApplicationState, describeWorkloads, formatApplication } from './application-state.ts';
import { awaitApplication } from './await-application.ts';

const metadata = { namespace: 'default', name: 'web' };
const crashed = { name: 'web', state: { terminated: { exitCode: 3 } } };

function stateOf(
  health: 'ready' | 'starting' | 'failing',
  more: Partial<ApplicationState> = {},
): ApplicationState {
  const ownerReferences = [{ kind: 'Deployment', name: 'web', controller: true }];
  const pod = { metadata: { ...metadata, ownerReferences }, status: { containerStatuses: [crashed] } };
  const status = { replicas: 1, updatedReplicas: 1, readyReplicas: Number(health === 'ready') };
  const all = { deployments: [{ metadata, status }], statefulSets: [], daemonSets: [], cronJobs: [] };
  const workloads = describeWorkloads({ ...all, pods: health === 'failing' ? [pod as never] : [] });
  return { release: null, isApplied: true, unapplied: [], workloads, addresses: [], ...more };
}

async function wait(stateAt: (seconds: number) => ApplicationState, waitSeconds = 60) {
  let now = 0;
  const clock = {
    now: () => now,
    async pause(milliseconds: number) {
      now += milliseconds;
    },
  };
  const state = await awaitApplication({
    observe: async () => stateAt(now / 1000),
    waitSeconds,
    onStep: () => {},
    clock,
  });
  return { seconds: now / 1000, text: state && formatApplication(state).join('\n') };
}

t.test('awaitApplication ends when the state is clear, or at its limit', async (t) => {
  t.match(await wait((seconds) => stateOf(seconds < 7 ? 'starting' : 'ready')), {
    seconds: 9,
    text: /Deployment default\/web {2}ready$/,
  });
  t.match(await wait((seconds) => stateOf(seconds < 1 ? 'ready' : 'failing')), {
    seconds: 21,
    text: /failing: .* exit code 3\. See: kubectl -n default logs/,
  });
  t.match(await wait(() => stateOf('starting')), { seconds: 60, text: /starting: Its pods are missing/ });
  t.match(await wait(() => stateOf('starting'), 0), { seconds: 0 });
  t.match(await wait(() => stateOf('ready', { isApplied: false })), { seconds: 60, text: /not applied yet/ });
  const release = { origin: 'a', outcome: 'undone', reason: '' } as const;
  t.match(await wait(() => stateOf('starting', { release })), { seconds: 0 });
  t.strictSame(await wait(() => JSON.parse('no answer'), 5), { seconds: 5, text: null });
});
