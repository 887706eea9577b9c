/**
 * Reaches a web server in a pod through the API of two agents, with a real kubectl. One of the agents runs no
 * containers, so it passes the requests on. Agents and kubectl run in the network of the container engine,
 * because the pod's address exists only there.
 */
import { chmodSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { busyboxImage, startEngine, whyNoContainers } from '../../kubernetes/node/engine/testing/engine.ts';
import { mainFile } from '../../testing/program.ts';
import { until } from '../../testing/until.ts';
import { settingsFor } from './testing/engine-settings.ts';
import { makeOperator } from './testing/kubectl.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(180_000);

const api = '/api/v1/namespaces/default';

t.test(
  'kubectl reaches pods, services and nodes through every node',
  { skip: whyNoContainers() },
  async (t) => {
    const engine = await startEngine();
    t.teardown(() => engine.close());
    const { pid } = engine.containerd.host;
    const program = path.join(t.testdir(), 'agent');
    const words = `exec nsenter --target ${pid} --net "${process.execPath}" "${mainFile}" "$@"`;
    writeFileSync(program, `#!/bin/sh\n${words}\n`);
    chmodSync(program, 0o755);
    const operator = makeOperator(t, path.dirname(program), pid);
    const operators = [{ name: operator.name, key: operator.key }];
    const settings = [await settingsFor(engine), { node: { containers: 'off' } }];
    const nodes = (await makeNodes(t, {
      size: 2,
      expect: 2,
      api: true,
      programOf: () => program,
      moreOf: (index) => ({ operators, ...settings[index] }),
    })) as [TestNode, TestNode];
    for (const node of nodes) node.start();
    const [first, second] = nodes;
    const kubectl = operator.output;
    const raw = (node: TestNode, path: string): Promise<string> => kubectl(node, 'get', '--raw', path);
    const { name } = (await until('the cluster has formed', async () => {
      const { self } = await first.status();
      return self.state === 'member' ? self : null;
    })) as { readonly name: string };
    const serve = 'mkdir /www; echo "<a href=/x>hello</a>" >/www/index.html; exec httpd -f -p 8080 -h /www';
    // Assign the pod to the node here, because the scheduler would wait until the node is ready.
    const overrides = ['--overrides', JSON.stringify({ spec: { nodeName: name } })];
    const options = ['--image', busyboxImage, '--port', '8080', '--expose', ...overrides];
    await until('the pod can be created', () =>
      kubectl(second, 'run', 'web', ...options, '--', 'sh', '-c', serve).catch(() => null),
    );
    await kubectl(second, 'wait', 'pod/web', '--for=condition=Ready', '--timeout=60s');
    for (const node of nodes) {
      for (const place of ['pods/web:8080', 'services/web:8080']) {
        const page = await until('the server answers', () =>
          raw(node, `${api}/${place}/proxy/`).catch(() => null),
        );
        t.equal(page, `<a href=${api}/${place}/proxy/x>hello</a>\n`, place);
      }
      await t.rejects(raw(node, `${api}/pods/web:81/proxy/`), /nothing listens at port 81 of pod web/);
      t.equal(await raw(node, `/api/v1/nodes/${name}/proxy/healthz`), 'ok');
      t.match(await raw(node, `/api/v1/nodes/${name}/proxy/pods`), /"name":"web"/);
      t.match(await kubectl(node, 'exec', 'web', '--', 'cat', '/www/index.html'), /hello/);
    }
  },
);
