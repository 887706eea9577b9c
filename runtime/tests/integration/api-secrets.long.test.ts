/**
 * Runs agents as processes, and checks that Secrets are encrypted on every disk and can be read at every
 * node.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { realClock } from '../../datastore/clock.ts';
import { openEtcdStore } from '../../datastore/etcd/etcd-store.ts';
import type { Store } from '../../datastore/store.ts';
import { until } from '../../testing/until.ts';
import { makeOperator } from './testing/kubectl.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

const password = 'correct-horse-battery-staple';
const inBase64 = Buffer.from(password).toString('base64');
const key = (name: string): Uint8Array => Buffer.from(`/registry/secrets/default/${name}`);

/** Connects to etcd's API, which returns the stored values without decrypting them. */
function rawStore(t: Test, node: TestNode): Store {
  const dependencies = { clock: realClock, random: Math.random };
  const store = openEtcdStore({ endpoints: [`unix:${node.etcdSocket}`], dependencies });
  t.teardown(() => store.close());
  return store;
}

function filesBelow(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name));
}

/** Returns the nodes' files that contain the text. */
function filesContaining(nodes: readonly TestNode[], text: string): string[] {
  return nodes.flatMap((node) =>
    filesBelow(node.dataDirectory).filter((file) => readFileSync(file).includes(text)),
  );
}

t.test(
  'Secrets are encrypted on every disk, and every node can read them, even after a restart',
  async (t) => {
    const operator = makeOperator(t as Test, t.testdir());
    const operators = [{ name: operator.name, key: operator.key }];
    const nodes = await makeNodes(t as Test, { size: 3, api: true, more: { operators } });
    for (const node of nodes) node.start();
    await untilHighlyAvailable(nodes);
    const [first] = nodes as [TestNode];
    const { kubectl } = operator;
    const read = (node: TestNode, name: string) =>
      kubectl(node, ['get', 'secret', name, '-o', 'jsonpath={.data.password}']);

    await until('there is a namespace to write to', async () => {
      return (await kubectl(first, ['get', 'namespace', 'default'])).code === 0;
    });
    const made = await kubectl(first, [
      'create',
      'secret',
      'generic',
      'door',
      `--from-literal=password=${password}`,
    ]);
    t.match(made, { code: 0, out: 'secret/door created\n' });
    await kubectl(first, ['create', 'configmap', 'sign', `--from-literal=k=beside-${password}`]);
    for (const node of nodes) t.match(await read(node, 'door'), { code: 0, out: inBase64 });
    const raw = rawStore(t as Test, first);
    const { items } = await raw.range({ key: key('door') });
    t.match(Buffer.from(items[0]?.value ?? '').toString('latin1'), /^k8s:enc:aesgcm:v1:[0-9a-f]{8}:/);

    const moved = key('moved');
    await raw.transact({
      success: [{ operation: 'put', key: moved, value: items[0]?.value ?? Buffer.of() }],
    });
    t.match(
      await read(first, 'moved'),
      { code: 1, err: /InternalError.*unable to transform key "\/registry\/secrets\/default\/moved"/s },
      'a Secret cannot be decrypted if its value was copied to another path in the store',
    );
    await raw.transact({ success: [{ operation: 'delete', key: moved }] });
    const old = {
      kind: 'Secret',
      apiVersion: 'v1',
      type: 'Opaque',
      data: { password: 'b2xk' },
      metadata: { name: 'old', namespace: 'default', uid: '0f6f2c5e-0000-4000-8000-000000000001' },
    };
    const value = Buffer.from(JSON.stringify(old));
    await raw.transact({ success: [{ operation: 'put', key: key('old'), value }] });
    t.match(await read(first, 'old'), { code: 0, out: 'b2xk' }, 'an unencrypted Secret can be read');

    for (const node of nodes) await node.stop('SIGKILL');
    t.not(
      filesContaining(nodes, `beside-${password}`).length,
      0,
      'the search finds the ConfigMap, which is not encrypted',
    );
    const found = [password, inBase64].flatMap((text) =>
      filesContaining(nodes, text).filter((file) => !isOnlyInConfigMap(file, text)),
    );
    t.same(found, [], 'no file contains the Secret’s password');

    for (const node of nodes) node.start();
    await untilHighlyAvailable(nodes);
    for (const node of nodes)
      await until(
        'the Secret can be read after the restart',
        async () => (await read(node, 'door')).out === inBase64,
      );
    await until('the unencrypted Secret has been encrypted', async () => {
      const { items: now } = await raw.range({ key: key('old') });
      return Buffer.from(now[0]?.value ?? '')
        .toString('latin1')
        .startsWith('k8s:enc:');
    });
    t.match(await read(first, 'old'), { code: 0, out: 'b2xk' });
  },
);

/** Whether every occurrence of the text in a file belongs to the ConfigMap. */
function isOnlyInConfigMap(file: string, text: string): boolean {
  const bytes = readFileSync(file);
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1)) {
    if (bytes.subarray(at - 7, at).toString() !== 'beside-') return false;
  }
  return true;
}
