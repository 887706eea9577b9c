/** Kubernetes' conformance tests of workloads whose containers must really run. */
import { chmodSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { busyboxImage, startEngine, whyNoContainers } from '../../../node/engine/testing/engine.ts';
import { mainFile } from '../../../testing/program.ts';
import { until } from '../../../testing/until.ts';
import { settingsFor } from '../testing/engine-settings.ts';
import { makeOperator } from '../testing/kubectl.ts';
import { makeNodes, type TestNode } from '../testing/test-cluster.ts';
import type { Json } from './testing/open-cluster.ts';
import { conditionOf } from './testing/workload-steps.ts';

t.setTimeout(600_000);

const labels = { app: 'basic' };
const selector = { matchLabels: labels };
const serve = 'mkdir /www; hostname >/www/index.html; exec httpd -f -p 8080 -h /www';

/** Writes a program that runs the agent in the network of this process, and returns its path. */
function agentIn(pid: number, directory: string): string {
  const program = path.join(directory, 'agent');
  const words = `exec nsenter --target ${pid} --net "${process.execPath}" "${mainFile}" "$@"`;
  writeFileSync(program, `#!/bin/sh\n${words}\n`);
  chmodSync(program, 0o755);
  return program;
}

t.test('workloads with real containers', { skip: whyNoContainers() }, async (t) => {
  const engine = await startEngine();
  t.teardown(() => engine.close());
  // The addresses of pods exist only in the engine's network, so the agent and kubectl run there.
  const { pid } = engine.containerd.host;
  const directory = t.testdir();
  const program = agentIn(pid, directory);
  const operator = makeOperator(t, directory, pid);
  const settings = await settingsFor(engine);
  const [node] = (await makeNodes(t, {
    size: 1,
    expect: 1,
    api: true,
    programOf: () => program,
    moreOf: () => ({ operators: [{ name: operator.name, key: operator.key }], ...settings }),
  })) as [TestNode];
  node.start();
  const kubectl = async (...words: readonly string[]): Promise<string> => {
    const { code, out, err } = await operator.kubectl(node, words);
    if (code !== 0) throw new Error(`kubectl ${words.join(' ')}: ${err}`);
    return out;
  };
  const apply = async (object: Json): Promise<void> => {
    const file = path.join(directory, `${object.kind}-${object.metadata.name}.json`);
    writeFileSync(file, JSON.stringify(object));
    await until(`${object.kind} is accepted`, () => kubectl('apply', '-f', file).catch(() => null));
  };
  const get = async (...words: readonly string[]): Promise<Json> =>
    JSON.parse(await kubectl('get', ...words, '-o', 'json'));
  const name = await until('the node is ready', async () => {
    const { items } = await get('nodes').catch(() => ({ items: [] }));
    const [found] = items;
    const isReady = found?.status.conditions?.some(
      ({ type, status }: Json) => type === 'Ready' && status === 'True',
    );
    return isReady && (found.metadata.name as string);
  });

  for (const [kind, apiVersion, chosen] of [
    ['ReplicationController', 'v1', labels],
    ['ReplicaSet', 'apps/v1', selector],
  ] as const) {
    await t.test(`${kind} should serve a basic image on each replica with a public image`, async (t) => {
      const container = { name: 'c', image: busyboxImage, command: ['sh', '-c', serve] };
      const spec = { containers: [container], terminationGracePeriodSeconds: 1 };
      const template = { metadata: { labels }, spec };
      const metadata = { name: kind.toLowerCase() };
      await apply({ apiVersion, kind, metadata, spec: { replicas: 2, selector: chosen, template } });
      const pods = await until('both replicas run', async () => {
        const { items } = await get('pods', '-l', 'app=basic');
        const running = items.filter(({ status }: Json) => status.phase === 'Running');
        return running.length === 2 && running;
      });
      for (const { metadata: own } of pods) {
        const proxy = `/api/v1/namespaces/default/pods/${own.name}:8080/proxy/`;
        const page = await until('the replica answers', () =>
          kubectl('get', '--raw', proxy).catch(() => null),
        );
        t.equal(page.trim(), own.name);
      }
      await kubectl('delete', kind.toLowerCase(), metadata.name);
      await until('the pods are gone', async () => (await get('pods', '-l', 'app=basic')).items.length === 0);
    });
  }

  await t.test(
    'Job should run a job to completion when tasks sometimes fail and are locally restarted',
    async (t) => {
      const once = 'test -e /data/done || { touch /data/done; exit 1; }';
      const container = {
        name: 'c',
        image: busyboxImage,
        command: ['sh', '-c', once],
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      };
      const spec = {
        containers: [container],
        volumes: [{ name: 'data', emptyDir: {} }],
        restartPolicy: 'OnFailure',
      };
      const counts = { parallelism: 2, completions: 4 };
      const metadata = { name: 'sometimes' };
      await apply({ apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { ...counts, template: { spec } } });
      const job = await until(
        'the job is complete',
        async () => {
          const found = await get('job', 'sometimes');
          return found.status.completionTime !== undefined && found;
        },
        180,
      );
      t.match(job.status, { succeeded: 4 });
      t.match(conditionOf(job, 'Complete'), { status: 'True', reason: 'CompletionsReached' });
      t.notOk(job.status.failed, 'a pod does not count as failed because its container was restarted');
      const { items } = await get('pods', '-l', 'job-name=sometimes');
      t.ok(items.every(({ status }: Json) => status.containerStatuses[0].restartCount === 1));
    },
  );

  await t.test(
    'StatefulSet Basic StatefulSet functionality Should recreate evicted statefulset',
    async (t) => {
      const container = {
        name: 'c',
        image: busyboxImage,
        command: ['sleep', '1000'],
        ports: [{ containerPort: 21017, hostPort: 21017 }],
      };
      const spec = { nodeName: name, containers: [container], terminationGracePeriodSeconds: 0 };
      await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'test-pod' }, spec });
      await kubectl('wait', 'pod/test-pod', '--for=condition=Ready', '--timeout=60s');
      const metadata = { name: 'ss' };
      const template = { metadata: { labels }, spec };
      const set = { replicas: 1, serviceName: 'test', selector, template };
      await apply({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata, spec: set });
      const uids = new Set<string>();
      await until('the pod is refused and recreated', async () => {
        const { items } = await get('pods', '-l', 'app=basic');
        for (const pod of items) uids.add(pod.metadata.uid);
        return uids.size > 1;
      });
      const events = await kubectl('get', 'events');
      t.match(events, /RecreatingFailedPod/);
      await kubectl('delete', 'pod', 'test-pod', '--force');
      await until('the pod runs', async () => (await get('pods', 'ss-0')).status.phase === 'Running');
      t.not((await get('pods', 'ss-0')).metadata.uid, [...uids][0], 'a new pod runs when the port is free');
    },
  );
});

t.test(
  'Conformance Tests should have at least two untainted nodes',
  { skip: whyNoContainers() },
  async (t) => {
    const engines = [await startEngine(), await startEngine()] as const;
    t.teardown(() => Promise.all(engines.map((engine) => engine.close())));
    const { pid } = engines[0].containerd.host;
    const directory = t.testdir();
    const program = agentIn(pid, directory);
    const operator = makeOperator(t, directory, pid);
    const operators = [{ name: operator.name, key: operator.key }];
    const settings = await Promise.all(engines.map((engine) => settingsFor(engine)));
    const nodes = await makeNodes(t, {
      size: 2,
      expect: 2,
      api: true,
      programOf: () => program,
      moreOf: (index) => ({ operators, ...settings[index] }),
    });
    for (const node of nodes) node.start();
    const acceptsPods = (node: Json): boolean =>
      conditionOf(node, 'Ready')?.status === 'True' && !node.spec.unschedulable && !node.spec.taints?.length;
    await until(
      'both nodes accept pods',
      async () => {
        const { out } = await operator.kubectl(nodes[0] as TestNode, ['get', 'nodes', '-o', 'json']);
        return JSON.parse(out).items.filter(acceptsPods).length === 2;
      },
      120,
    );
  },
);
