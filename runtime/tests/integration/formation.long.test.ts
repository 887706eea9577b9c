/**
 * Runs agents as processes, and tests that blank machines form a cluster by themselves, but only with the
 * right secret.
 */
import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { freePorts } from '../../testing/free-ports.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(300_000);

t.test('three blank agents form a highly available cluster', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  for (const node of nodes) node.start();
  const status = await untilHighlyAvailable(nodes);
  t.equal(status.nodes.filter((node) => node.role === 'voter' && node.online).length, 3);
  t.ok(status.leader);
  const [first, second] = nodes as [TestNode, TestNode];
  await first.put('greeting', 'hello');
  t.equal(await second.get('greeting'), 'hello', 'a key written on one node can be read on another');
  const clusters = await Promise.all(nodes.map(async (node) => (await node.status()).clusterId));
  t.equal(new Set(clusters).size, 1, 'all nodes belong to one cluster');
  await until('the node that created the CA has deleted the CA’s key from its disk', async () =>
    nodes.every((node) => !existsSync(path.join(node.dataDirectory, 'pki/ca.key.sealed'))),
  );
});

t.test('two agents wait for the third, and report this', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  const [first, second, third] = nodes as [TestNode, TestNode, TestNode];
  first.start();
  second.start();
  const status = await until('the status says that one node is missing', async () => {
    const seen = await first.status();
    return /2 of 3 nodes found/.test(seen.reason ?? '') ? seen : null;
  });
  t.equal(status.highAvailability, false);
  await t.rejects(first.put('a', '1'), /not a member of a cluster yet/);
  third.start();
  await untilHighlyAvailable(nodes);
});

t.test('an agent whose configuration has `expect: 1` forms a cluster alone', async (t) => {
  const [node] = (await makeNodes(t, { size: 1, expect: 1 })) as [TestNode];
  node.start();
  await until('the agent stores a key', async () => (await node.put('a', '1')) > 0);
  t.equal(await node.get('a'), '1');
  t.match(await node.status(), { highAvailability: false, reason: /add 2 more/ });
});

t.test('the cluster refuses an agent with a wrong secret, and both sides report this', async (t) => {
  const nodes = await makeNodes(t, { size: 3 });
  for (const node of nodes) node.start();
  const status = await untilHighlyAvailable(nodes);
  const [port] = (await freePorts(1)) as [number];
  const members = status.nodes.map((node) => node.address);
  const directory = path.join(path.dirname((nodes[0] as TestNode).directory), 'stranger');
  const stranger = new TestNode(directory, {
    port,
    addresses: members,
    secret: 'not the secret of this cluster',
  });
  t.teardown(() => stranger.stop('SIGKILL'));
  stranger.start();
  await until('the stranger reports that it was refused', async () =>
    /refused: this peer has another enrolment secret/.test(stranger.output),
  );
  await until('a member reports that it refused a machine', async () =>
    nodes.some((node) => /offered a wrong enrolment secret/.test(node.output)),
  );
  const after = await until('the status contains a warning', async () => {
    const seen = await (nodes[0] as TestNode).status();
    return seen.warnings.length > 0 ? seen : null;
  });
  t.equal(after.nodes.length, 3, 'the stranger is not a member');
  t.match(await stranger.status(), { self: { state: 'blank' } });
});

t.test('agents find each other with multicast DNS only', async (t) => {
  const more = { discovery: { mdns: true, mdnsInterface: '127.0.0.1' } };
  const nodes = await makeNodes(t, { size: 3, more });
  for (const node of nodes) node.start();
  const status = await untilHighlyAvailable(nodes);
  t.equal(status.nodes.length, 3);
});
