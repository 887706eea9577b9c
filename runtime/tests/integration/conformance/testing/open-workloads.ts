/** Starts an agent with nodes that exist only in the API, and runs each test in a namespace of its own. */
import type { Test } from 'tap';
import { addFakeNodes } from './fake-nodes.ts';
import { core } from './objects.ts';
import { type Cluster, openCluster } from './open-cluster.ts';
import { typedClient } from './typed-client.ts';

export type Clients = ReturnType<typeof clientsIn>;

export async function openWorkloads(t: Test) {
  t.setTimeout(900_000);
  const cluster = await openCluster(t);
  const fakeNodes = await addFakeNodes(t, cluster, ['fake-1', 'fake-2', 'fake-3']);
  let count = 0;
  const openNamespace = async (): Promise<Clients> => {
    count += 1;
    return clientsIn(cluster, await cluster.namespace(`test-${count}`));
  };
  /** The title of a conformance test is its name in Kubernetes. */
  const test = (title: string, run: (t: Test, api: Clients) => Promise<void>) =>
    t.test(title, { timeout: 600_000 }, async (t) => {
      const api = await openNamespace();
      try {
        await run(t, api);
      } finally {
        await cluster.ask('DELETE', `${core}/namespaces/${api.namespace}`);
      }
    });
  return { cluster, fakeNodes, openNamespace, test };
}

function clientsIn(cluster: Cluster, namespace: string) {
  const of = (apiVersion: string, kind: string) => typedClient(cluster, namespace, apiVersion, kind);
  return {
    namespace,
    of,
    nodes: typedClient(cluster, '', 'v1', 'Node'),
    pods: of('v1', 'Pod'),
    events: of('v1', 'Event'),
    services: of('v1', 'Service'),
    quotas: of('v1', 'ResourceQuota'),
    controllers: of('v1', 'ReplicationController'),
    replicaSets: of('apps/v1', 'ReplicaSet'),
    deployments: of('apps/v1', 'Deployment'),
    daemonSets: of('apps/v1', 'DaemonSet'),
    statefulSets: of('apps/v1', 'StatefulSet'),
    revisions: of('apps/v1', 'ControllerRevision'),
    jobs: of('batch/v1', 'Job'),
    cronJobs: of('batch/v1', 'CronJob'),
    budgets: of('policy/v1', 'PodDisruptionBudget'),
  };
}
