import t from 'tap';
import type { Node, Pod, PodSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { PodAdmission } from './pod-admission.ts';

const node: Node = {
  metadata: { name: 'n1', labels: { disk: 'ssd' } },
  spec: {
    taints: [
      { key: 'edge', effect: 'NoExecute' },
      { key: 'other', effect: 'NoSchedule' },
    ],
  },
  status: { allocatable: { cpu: '2', memory: '1Gi', pods: '2', 'example.com/starting': '0' } },
};

/** A pod of the Deployment `web`. Each pod has its own ReplicaSet. */
function podOf(uid: string, requests: Record<string, string> = {}, spec: Partial<PodSpec> = {}): Pod {
  const owner = { apiVersion: 'apps/v1', kind: 'ReplicaSet', name: `web-${uid}`, uid, controller: true };
  return {
    metadata: {
      uid,
      name: uid,
      namespace: 'd',
      labels: { 'pod-template-hash': uid },
      ownerReferences: [owner],
    },
    spec: { containers: [{ name: 'c', resources: { requests } }], tolerations: [{ key: 'edge' }], ...spec },
  };
}

/** Starts an agent with these pods. Returns the reason for each refusal, and null for each admitted pod. */
function decide(pods: readonly Pod[], wasHere = false) {
  const tell = () => {};
  const api = { find: async () => node } as unknown as ApiClient;
  const admission = new PodAdmission({
    api,
    nodeName: 'n1',
    pods: () => pods,
    allowedSysctls: ['net.core.*'],
    tell,
  });
  return Promise.all(pods.map(async (pod) => (await admission.decide(pod, wasHere))?.reason ?? null));
}

t.test('a new pod must fit the node, but a pod that has run here is never refused', async (t) => {
  const sysctl = (name: string) => ({ securityContext: { sysctls: [{ name, value: '1' }] } });
  for (const [pod, reason] of [
    [podOf('a', { memory: '1Ti' }), 'OutOfmemory'],
    [podOf('a', { 'hugepages-2Mi': '2Mi' }), 'OutOfhugepages-2Mi'],
    [podOf('a', { 'example.com/starting': '1' }), null],
    [podOf('a', { cpu: '100' }, { priority: 2_000_000_000 }), null],
    [podOf('a', {}, { nodeSelector: { disk: 'hdd' } }), 'NodeAffinity'],
    [podOf('a', {}, { tolerations: [] }), 'TaintToleration'],
    [podOf('a', {}, sysctl('net/core/somaxconn')), null],
    [podOf('a', {}, sysctl('net.ipv4.ip_forward')), 'SysctlForbidden'],
  ] as const) {
    t.same(await decide([pod]), [reason]);
    t.same(await decide([pod], true), [null]);
  }
});

t.test('only admitted pods hold resources', async (t) => {
  const pods = ['100', '1500m', '1', '500m', '0'].map((cpu) => podOf(cpu, { cpu }));
  t.same(await decide(pods), ['OutOfcpu', null, 'OutOfcpu', null, 'OutOfpods']);
});
