/** Runs agents, and tests the address ranges that their cluster uses for pods and Services. */
import { chmodSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { mainFile } from '../../testing/program.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedMember } from './testing/released.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(300_000);

const usual = { name: 'test', secret: 'a secret for tests, long enough', expect: 1 };

async function stored(node: TestNode, key: string): Promise<ApiObject | null> {
  const text = await node.get(`/registry/${key}`);
  return text === null ? null : (JSON.parse(text) as ApiObject);
}

/** Waits until a Service exists, and returns its address. */
function addressOf(node: TestNode, name: string): Promise<unknown> {
  return until(`the Service ${name} exists`, async () => {
    const service = await stored(node, `services/specs/${name}`).catch(() => null);
    return (service?.spec as { readonly clusterIP?: string } | undefined)?.clusterIP ?? null;
  });
}

async function podRangeOf(node: TestNode): Promise<string | null> {
  const { name } = await node.info();
  const found = await stored(node, `minions/${name}`).catch(() => null);
  return (found?.spec as { readonly podCIDR?: string } | undefined)?.podCIDR ?? null;
}

/**
 * Creates a program that runs the agent in its own network namespace with one interface, like a separate
 * machine.
 */
function programInNetwork(t: Test, address: string): string {
  const file = path.join(t.testdir({}), 'agent.sh');
  const lines = [
    '#!/bin/sh',
    "exec unshare --net sh -c 'ip link set lo up && ip link add lan type veth peer name switch &&",
    `ip address add ${address} dev lan && ip link set switch up && ip link set lan up &&`,
    `exec "${process.execPath}" "${mainFile}" "$@"' agent "$@"`,
  ];
  writeFileSync(file, `${lines.join('\n')}\n`);
  chmodSync(file, 0o755);
  return file;
}

t.test('a cluster uses the ranges of its configuration, and keeps them', async (t) => {
  let network: object = { pods: '10.77.0.0/16', services: '172.30.0.0/16' };
  const clusterOf = () => ({ ...usual, expect: 2, network });
  const more = { roles: { voters: 1, standbys: 0 } };
  const nodes = await makeNodes(t, { size: 2, api: true, clusterOf, more });
  for (const node of nodes) node.start();
  const [first, second] = nodes as [TestNode, TestNode];
  t.equal(await addressOf(first, 'default/kubernetes'), '172.30.0.1');
  t.equal(await addressOf(second, 'kube-system/kube-dns'), '172.30.0.10');
  const ranges = await Promise.all(
    nodes.map((node) => until('the node has a range for its pods', () => podRangeOf(node))),
  );
  t.same(ranges.toSorted(), ['10.77.1.0/24', '10.77.2.0/24']);
  network = { services: '172.31.0.0/16' };
  for (const node of nodes) await node.stop('SIGTERM');
  for (const node of nodes) node.start();
  const warning = /sets cluster\.network\.services to 172\.31\.0\.0\/16, but this cluster has used 172\.30/;
  await until('the status explains that the range cannot change', async () =>
    (await second.status()).warnings.some((text) => warning.test(text)),
  );
  t.equal(await addressOf(second, 'default/kubernetes'), '172.30.0.1');
});

t.test('a cluster never uses the addresses of a machine’s network for its pods', async (t) => {
  let network: object = { pods: '10.42.0.0/16' };
  const program = programInNetwork(t, '10.42.7.1/24');
  const [node] = (await makeNodes(t, {
    size: 1,
    api: true,
    clusterOf: () => ({ ...usual, network }),
    programOf: () => program,
  })) as [TestNode];
  node.start();
  const warning =
    /no addresses for pods: 10\.42\.0\.0\/16 \(cluster\.network\.pods\) overlaps 10\.42\.7\.0\/24, .* Set /;
  await until('the status explains the problem', async () =>
    (await node.status()).warnings.some((text) => warning.test(text)),
  );
  t.equal(await addressOf(node, 'default/kubernetes'), '10.96.0.1', 'the API works meanwhile');
  t.equal(await podRangeOf(node), null);
  network = {};
  await node.stop('SIGTERM');
  node.start();
  t.equal(await until('the node has a range for its pods', () => podRangeOf(node)), '10.43.1.0/24');
  t.same(
    (await node.status()).warnings.filter((text) => /addresses/.test(text)),
    [],
  );
});

t.test('a cluster of the first release keeps the addresses of its Services', async (t) => {
  const network = { pods: '10.78.0.0/16', services: '172.30.0.0/16' };
  const [node] = (await makeNodes(t, {
    size: 1,
    api: true,
    clusterOf: () => ({ name: 'released', secret: 'released-secret-0123456789', expect: 1, network }),
  })) as [TestNode];
  unpackReleasedMember(releasedCommits['0.1.0'], node.directory);
  node.start();
  t.equal(await addressOf(node, 'default/kubernetes'), '10.96.0.1');
  t.equal(await addressOf(node, 'kube-system/kube-dns'), '10.96.0.10');
  t.equal(await until('the node has a range for its pods', () => podRangeOf(node)), '10.78.1.0/24');
});
