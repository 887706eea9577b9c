/** Makes the objects of the application shop/web, whose pod is ready on node-1. */

export const labels = { app: 'web', 'pod-template-hash': 'abc' };
export const deployment = {
  metadata: { namespace: 'shop', name: 'web' },
  spec: { replicas: 1, selector: { matchLabels: { app: 'web' } } },
  status: { readyReplicas: 1 },
};
export const pod = {
  metadata: {
    namespace: 'shop',
    name: 'web-1',
    labels,
    ownerReferences: [{ kind: 'ReplicaSet', name: 'web-abc', controller: true }],
  },
  spec: { nodeName: 'node-1' },
  status: { conditions: [{ type: 'Ready', status: 'True' }] },
};
export const service = {
  metadata: { namespace: 'shop', name: 'web' },
  spec: { type: 'LoadBalancer', selector: { app: 'web' }, ports: [{ port: 8080 }] },
  status: { loadBalancer: { ingress: [{ ip: '192.0.2.10' }, { ip: '192.0.2.11' }] } },
};

/** Its container runs again since the time 0, after a run of two seconds. */
export function restartedPod(ended: object = { exitCode: 3 }) {
  const at = (seconds: number) => new Date(seconds * 1000).toISOString();
  const container = {
    name: 'web',
    ready: true,
    state: { running: { startedAt: at(0) } },
    lastState: { terminated: { startedAt: at(-12), finishedAt: at(-10), ...ended } },
  };
  return { ...pod, status: { ...pod.status, containerStatuses: [container] } };
}
