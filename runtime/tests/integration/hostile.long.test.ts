/**
 * Sends invalid data to the peer port: without credentials, with the enrolment secret, and with the key of a
 * member. No agent may crash.
 */

import { readFileSync } from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import type { TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import t, { type Test } from 'tap';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { alpn } from '../../peers/alpn.ts';
import { dialEnrolment, dialMember } from '../../peers/dial.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { strangerFrameLimitBytes } from '../../peers/frames.ts';
import { createInstance } from '../../peers/instances.ts';
import { RpcClient, RpcError } from '../../peers/rpc.ts';
import { deriveSecretKeys } from '../../peers/secret.ts';
import type { Credentials } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import { fc } from '../../testing/fast-check.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const secret = 'a secret for tests, long enough';
const memberMethods = [
  'authority',
  'enrol',
  'enrolment',
  'logEnd',
  'remove',
  'renew',
  'report',
  'sealingKey',
  'status',
  'takeSealingKey',
  'tokens',
  'operatorCertificate',
  'recordKubeconfig',
  'authorityHistory',
  'vouchers',
  'settings',
  'nothing',
].map((name) => `cluster.${name}`);
const storeMethods = [
  'snapshot.begin',
  'snapshot.chunk',
  'snapshot.finish',
  'store.changes',
  'store.closeSnapshot',
  'store.lease',
  'store.keepLeaseAlive',
  'store.leases',
  'store.openSnapshot',
  'store.page',
  'store.propose',
  'store.snapshotPiece',
];
/**
 * The agent's memory may grow by at most this much during the tests. A leak in every invalid request would
 * exceed this limit.
 */
const maxGrowthMebibytes = 80;
const answerMilliseconds = 5_000;

const nodes = await makeNodes(t, { size: 3 });
const [first, second, third] = nodes as [TestNode, TestNode, TestNode];
for (const node of nodes) node.start();
await untilHighlyAvailable(nodes);
await first.put('kept', 'yes');
const endpoint = endpointOf(first);
const pid = first.pid;
const own = credentialsOf(third, (await third.status()).clusterId ?? '');
const residentBefore = residentMebibytes();

function endpointOf(node: TestNode): Endpoint {
  const [host = '', port = ''] = node.address.split(':');
  return { host, port: Number(port) };
}

function credentialsOf(
  { dataDirectory }: TestNode,
  clusterId: string,
): Credentials & { readonly nodeId: NodeId } {
  const read = (name: string): string => readFileSync(path.join(dataDirectory, name), 'utf8');
  return {
    clusterId,
    nodeId: '0000000000000000' as NodeId,
    privateKey: read('identity/key.pem'),
    certificate: read('pki/node.crt'),
    caCertificate: read('pki/ca.crt'),
  };
}

function residentMebibytes(): number {
  const [, kibibytes = '0'] = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${first.pid}/status`, 'utf8')) ?? [];
  return Number(kibibytes) / 1024;
}

/** Returns the parts of the cluster's state that invalid data must not change. */
async function ownState(node: TestNode): Promise<unknown> {
  const { nodes: members, revision, clusterId } = await node.status();
  return { clusterId, revision, members: members.map(({ id, role }) => [id, role]) };
}

/**
 * Waits until the cluster has written its own records, such as its features. Every later change is then
 * caused by the invalid data.
 */
async function settledState(node: TestNode): Promise<unknown> {
  return until('the state stays the same for a second', async () => {
    const before = await ownState(node);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    return isDeepStrictEqual(await ownState(node), before) ? before : null;
  });
}

/**
 * Sends bytes on a new connection, and waits until the agent closes the connection or is silent for 200 ms.
 */
function send(bytes: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    const socket = net.connect(endpoint.port, endpoint.host);
    socket.on('error', () => {});
    socket.setTimeout(200, () => socket.destroy());
    socket.resume();
    socket.end(bytes);
    socket.once('close', () => resolve());
  });
}

/** Writes bytes to an open connection, and closes it 20 ms later. */
async function pour(socket: TLSSocket, bytes: Uint8Array): Promise<void> {
  socket.on('error', () => {});
  socket.resume();
  socket.write(bytes);
  await new Promise((resolve) => setTimeout(resolve, 20));
  socket.destroy();
}

/**
 * Sends a request. Ignores a refusal and a closed connection, but throws if the agent does not answer in
 * time.
 */
async function ask(client: RpcClient, method: string, params: Record<string, unknown>): Promise<void> {
  await client.request(method, params, answerMilliseconds).catch((error: unknown) => {
    if (!(error instanceof RpcError) || error.code === 'timeout') throw error;
  });
}

/**
 * A valid header of a TLS record, followed by random data, so that the data passes the agent's first check.
 */
const almostTls = fc
  .tuple(fc.constantFrom(0x14, 0x15, 0x16, 0x17), fc.uint8Array({ maxLength: 2_000 }))
  .map(([type, body]) =>
    Buffer.concat([Buffer.from([type, 3, 1, body.length >> 8, body.length & 0xff]), body]),
  );
const anything = fc.oneof(fc.uint8Array({ maxLength: 4_000 }), almostTls);
const frame = fc
  .tuple(fc.oneof(fc.nat(64), fc.nat(0xffffffff)), fc.uint8Array({ maxLength: 2_000 }))
  .map(([length, body]) => {
    const head = Buffer.alloc(4);
    head.writeUInt32BE(length);
    return Buffer.concat([head, body]);
  });
const params = fc.oneof(
  fc.dictionary(fc.string({ maxLength: 8 }), fc.jsonValue({ maxDepth: 3 })),
  // Messages with the right field names and random values.
  fc.record({
    id: fc.jsonValue(),
    name: fc.jsonValue(),
    port: fc.jsonValue(),
    clusterId: fc.jsonValue(),
    blanks: fc.jsonValue(),
    publicKey: fc.jsonValue(),
    address: fc.jsonValue(),
    version: fc.jsonValue(),
    candidate: fc.jsonValue(),
    node: fc.jsonValue(),
    action: fc.jsonValue(),
    key: fc.jsonValue(),
  }),
) as fc.Arbitrary<Record<string, unknown>>;

async function checkAlive(t: Test): Promise<void> {
  t.equal(first.pid, pid, 'the agent is the same process');
  t.equal(await first.get('kept'), 'yes');
  const growth = residentMebibytes() - residentBefore;
  t.ok(growth < maxGrowthMebibytes, `the agent’s memory grew by ${growth.toFixed(0)} MiB`);
}

await t.test('agents survive invalid bytes in place of a TLS handshake', async (t) => {
  const before = await settledState(first);
  await fc.assert(
    fc.property(fc.array(anything, { minLength: 1, maxLength: 8 }), async (all) => {
      await Promise.all(all.map(send));
    }),
    { numRuns: 60 },
  );
  t.same(await ownState(first), before, 'the state of the cluster is unchanged');
  await checkAlive(t);
});

await t.test('agents survive invalid data from a client with the enrolment secret', async (t) => {
  const before = await settledState(first);
  const keys = deriveSecretKeys('test', secret);
  await fc.assert(
    fc.property(frame, async (bytes) => pour(await dialEnrolment(endpoint, keys), bytes)),
    { numRuns: 60 },
  );
  const method = fc.constantFrom(
    'hello',
    'introduction',
    'promise',
    'enrol',
    'cluster.status',
    '__proto__',
    '',
  );
  let client = new RpcClient(await dialEnrolment(endpoint, keys), strangerFrameLimitBytes);
  await fc.assert(
    fc.property(method, params, async (name, value) => {
      if (client.closed) client = new RpcClient(await dialEnrolment(endpoint, keys), strangerFrameLimitBytes);
      await ask(client, name, value);
    }),
    { numRuns: 300 },
  );
  client.close();
  t.same(await ownState(first), before, 'the state of the cluster is unchanged');
  await checkAlive(t);
});

await t.test('agents survive invalid data from a client with the key of a member', async (t) => {
  // The test connects with the key of the third node. Stop that node first, because the others refuse a
  // second instance with the same node ID.
  await third.stop('SIGKILL');
  const instance = createInstance();
  const dial = async (protocol: (typeof alpn)['rpc' | 'raft']): Promise<TLSSocket> =>
    (await dialMember(endpoint, protocol, own, null, instance)).socket;
  await until('the cluster has dropped the connections of the stopped third node', async () => {
    const client = new RpcClient(await dial(alpn.rpc), strangerFrameLimitBytes);
    const answer = await client.request('cluster.logEnd', {}, answerMilliseconds);
    client.close();
    return answer !== null;
  });
  for (const protocol of [alpn.rpc, alpn.raft])
    await fc.assert(
      fc.property(frame, async (bytes) => pour(await dial(protocol), bytes)),
      { numRuns: 60 },
    );
  let client = new RpcClient(await dial(alpn.rpc), strangerFrameLimitBytes);
  await fc.assert(
    fc.property(fc.constantFrom(...memberMethods, ...storeMethods), params, async (name, value) => {
      if (client.closed) client = new RpcClient(await dial(alpn.rpc), strangerFrameLimitBytes);
      await ask(client, name, value);
    }),
    { numRuns: 400 },
  );
  client.close();
  await checkAlive(t);
  third.start();
  await untilWhole(loopbackCluster(nodes));
  await second.put('after', 'all of it');
  t.equal(await until('the third node reads the new key', () => third.get('after')), 'all of it');
});
