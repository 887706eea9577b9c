/** Tests the wait for CNI plugins. The last test needs root, for a real container engine. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../client/object-ref.ts';
import { whyNoContainers } from '../engine/testing/engine.ts';
import type { ObservedContainer } from '../plan/observed.ts';
import { openNode } from '../testing/open-node.ts';
import { pluginGate } from './plugin-gate.ts';

t.setTimeout(120_000);

const own = { plugins: [{ type: 'trivet' }] };
const withMesh = { plugins: [...own.plugins, { type: 'mesh' }] };
const multusOver = (delegate: object) =>
  JSON.stringify({ plugins: [{ type: 'multus', delegates: [delegate] }] });
const plain: Pod = { spec: { containers: [] } };
const withNetworks: Pod = { ...plain, metadata: { annotations: { 'k8s.v1.cni.cncf.io/networks': 'plant' } } };

function installerOf(name: string, { readOnly = false, kind = 'DaemonSet' } = {}): Pod {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind, name, uid: name }];
  return {
    metadata: { name, namespace: 'd', uid: name, ownerReferences },
    spec: {
      nodeName: 'n1',
      volumes: [{ name: 'cni', hostPath: { path: '/etc/cni/net.d/' } }],
      containers: [
        {
          name: 'main',
          image: 'missing',
          imagePullPolicy: 'Never',
          volumeMounts: [{ name: 'cni', mountPath: '/cni', readOnly }],
        },
      ],
    },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
}

function openGate(t: Test, ...pods: Pod[]) {
  const directory = t.testdir({ '10-trivet.conflist': JSON.stringify(own) });
  const state = { now: 0, hasApi: true, runs: [] as Partial<ObservedContainer>[] };
  const gate = pluginGate({
    directory,
    pods: () => pods,
    containersOf: async () => state.runs as ObservedContainer[],
    hasApi: () => state.hasApi,
    clock: { now: () => state.now, wallNow: () => state.now },
  });
  return {
    state,
    write: (name: string, text: string) => writeFileSync(path.join(directory, name), text),
    waits: (pod: Pod) =>
      gate(pod).then(
        () => false,
        ({ reason }) => reason === 'NetworkPluginsPending',
      ),
  };
}

t.test('a pod waits until each installer has added a plugin', async (t) => {
  const { waits, write } = openGate(t, installerOf('multus'), installerOf('mesh'));
  t.ok(await waits(plain));
  write('00-multus.conflist', multusOver(own));
  t.ok(await waits(plain));
  write('10-trivet.conflist', JSON.stringify(withMesh));
  t.ok(await waits(plain), 'containerd reads only the first file');
  write('00-multus.conflist', multusOver(withMesh));
  t.notOk(await waits(plain));
});

t.test('installers and pods with hostNetwork do not wait', async (t) => {
  const { waits } = openGate(t, installerOf('multus'), installerOf('mesh'));
  t.notOk(await waits(installerOf('mesh')));
  t.notOk(await waits({ spec: { containers: [], hostNetwork: true } }));
});

t.test('only a DaemonSet that can write the directory is an installer', async (t) => {
  const { waits } = openGate(
    t,
    installerOf('reader', { readOnly: true }),
    installerOf('job', { kind: 'Job' }),
  );
  t.notOk(await waits(plain));
});

t.test('an installer that adds no plugin delays pods until it has run for 20 seconds', async (t) => {
  const { waits, state } = openGate(t, installerOf('ipam'));
  state.runs = [
    { name: 'main', state: 'exited', startedMs: -60_000 },
    { name: 'main', state: 'running', startedMs: 0 },
  ];
  t.ok(await waits(plain));
  state.now = 20_000;
  t.notOk(await waits(withNetworks));
});

t.test('without the API, or after three minutes, only pods with further networks wait', async (t) => {
  const { waits, state } = openGate(t, installerOf('broken'));
  const both = async () => [await waits(plain), await waits(withNetworks)];
  t.strictSame(await both(), [true, true]);
  state.hasApi = false;
  t.strictSame(await both(), [false, true]);
  Object.assign(state, { hasApi: true, now: 180_000 });
  t.strictSame(await both(), [false, true]);
});

t.test('a node starts a pod only when the plugin is there', { skip: whyNoContainers() }, async (t) => {
  const networkDirectory = t.testdir({ '10-trivet.conflist': JSON.stringify(own) });
  const node = await openNode(t, { networkDirectory });
  await node.createObject(resources.pods, { kind: 'Pod', ...installerOf('mesh') });
  await node.create('web', ['sleep', '1000']);
  await node.untilEvent(/^NetworkPluginsPending: the pod waits for the CNI plugins of d\/mesh$/);
  t.equal((await node.statusOf('web')).podIP, undefined);
  writeFileSync(path.join(networkDirectory, '10-trivet.conflist'), JSON.stringify(withMesh));
  await node.untilPhase('web', 'Running');
});
