/** Runs agents, each with its own container engine, and creates pods on them with a real kubectl. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { busyboxImage, startEngine, whyNoContainers } from '../../kubernetes/node/engine/testing/engine.ts';
import { until } from '../../testing/until.ts';
import { settingsFor } from './testing/engine-settings.ts';
import { makeOperator } from './testing/kubectl.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

const size = 3;

t.test(
  'pods run on every node, every node shows their logs, and replicas are spread',
  { skip: whyNoContainers() },
  async (t) => {
    const operator = makeOperator(t, t.testdir());
    const operators = [{ name: operator.name, key: operator.key }];
    const engines = await Promise.all(Array.from({ length: size }, () => startEngine()));
    t.teardown(() => Promise.all(engines.map((engine) => engine.close())));
    const settings = await Promise.all(engines.map(settingsFor));
    const nodes = await makeNodes(t, { size, api: true, moreOf: (i) => ({ operators, ...settings[i] }) });
    for (const node of nodes) node.start();
    await untilHighlyAvailable(nodes);
    const [first, second] = nodes as [TestNode, TestNode];
    const kubectl = operator.output;
    const names = await until('all nodes are ready', async () => {
      const jsonpath =
        '{range .items[?(@.status.nodeInfo.containerRuntimeVersion!="")]}{.metadata.name} {end}';
      const found = (await kubectl(first, 'get', 'nodes', '-o', `jsonpath=${jsonpath}`)).trim().split(' ');
      return found.length === size ? found : null;
    });
    for (const name of names) {
      const overrides = JSON.stringify({ spec: { nodeName: name } });
      const command = `echo from ${name}; ls /var/run/secrets/kubernetes.io/serviceaccount; exec sleep 1000`;
      const words = ['--image', busyboxImage, '--overrides', overrides, '--', 'sh', '-c', command];
      await kubectl(first, 'run', `on-${name}`, ...words);
    }
    await kubectl(first, 'wait', 'pod', '--all', '--for=condition=Ready', '--timeout=60s');
    for (const name of names) {
      for (const node of [first, second]) {
        const log = await until('the log is complete', async () => {
          const text = await kubectl(node, 'logs', `on-${name}`);
          return text.includes('token') ? text : null;
        });
        t.equal(log, `from ${name}\nca.crt\nnamespace\ntoken\n`);
      }
    }
    await kubectl(second, 'delete', 'pod', '--all', '--grace-period=1');
    t.equal(await kubectl(first, 'get', 'pods', '-o', 'name'), '');
    await kubectl(second, 'create', 'deployment', 'web', '--replicas=3', '--image', busyboxImage);
    await kubectl(second, 'rollout', 'status', 'deployment/web', '--timeout=60s');
    const places = await kubectl(first, 'get', 'pods', '-o', 'jsonpath={.items[*].spec.nodeName}');
    t.same(places.split(' ').toSorted(), names.toSorted(), 'each node runs one of the replicas');
    t.ok(engines.every(({ containerd }) => existsSync(path.join(containerd.directory, 'requested'))));
  },
);
