import net from 'node:net';
import t, { type Test } from 'tap';
import { createCertificateAuthority } from '../../cluster/certificates/certificates.ts';
import { makeCredentials } from '../../cluster/testing/make-credentials.ts';
import { AddressBook } from '../../peers/address-book.ts';
import { alpn } from '../../peers/alpn.ts';
import { DenyList } from '../../peers/deny-list.ts';
import { dialEnrolment, dialMember } from '../../peers/dial.ts';
import { memberFrameLimitBytes, strangerFrameLimitBytes, writeFrame } from '../../peers/frames.ts';
import type { PeerGate } from '../../peers/gate.ts';
import { InstanceGuard } from '../../peers/instances.ts';
import { openPeerPort, type PeerPort, type PeerPortHandlers } from '../../peers/listener.ts';
import { RaftLinks, receiveMessages } from '../../peers/raft-links.ts';
import { encodeMessage } from '../../peers/raft-messages.ts';
import { RpcClient, RpcError, serveRpc } from '../../peers/rpc.ts';
import { deriveSecretKeys } from '../../peers/secret.ts';
import type { Credentials } from '../../peers/trust.ts';
import type { LogIndex, Message, NodeId, Term } from '../../raft/types.ts';
import { until } from '../../testing/until.ts';

const keys = deriveSecretKeys('shop', 'a secret that is long enough');
const findKey = (identity: string): Buffer | null => (identity === keys.identity ? keys.preSharedKey : null);
const clusterId = '00112233aabbccdd';
const gate = (): PeerGate => ({ denied: new DenyList(), instances: new InstanceGuard() });

function makeMember(authority: Awaited<ReturnType<typeof createCertificateAuthority>>): Promise<Credentials> {
  return makeCredentials(authority, clusterId);
}

interface Opened {
  readonly port: PeerPort;
  readonly refused: string[];
  readonly endpoint: { host: string; port: number };
}

async function open(
  t: Test,
  credentials: Credentials | null,
  more: Partial<PeerPortHandlers> = {},
): Promise<Opened> {
  const refused: string[] = [];
  const port = await openPeerPort({ address: '127.0.0.1', port: 0 }, findKey, {
    onRaft: (socket) => socket.destroy(),
    onRpc: (socket, peer) =>
      serveRpc(socket, memberFrameLimitBytes, async (method) => ({ method, peer: peer.nodeId })),
    onEnrolment: (socket) => serveRpc(socket, strangerFrameLimitBytes, async (method) => ({ method })),
    onRefused: (_address, kind) => refused.push(kind),
    ...more,
  });
  t.teardown(() => port.close());
  if (credentials) port.setCredentials(credentials);
  return { port, refused, endpoint: { host: '127.0.0.1', port: port.port } };
}

t.test('dialEnrolment connects to a new machine that knows the same secret', async (t) => {
  const { endpoint } = await open(t, null);
  const client = new RpcClient(await dialEnrolment(endpoint, keys), strangerFrameLimitBytes);
  t.same(await client.request('hello', {}, 5000), { method: 'hello' });
  client.close();
});

t.test('dialEnrolment is refused with another secret, and both sides know the reason', async (t) => {
  const { endpoint, refused } = await open(t, null);
  const wrong = deriveSecretKeys('shop', 'another secret, long enough');
  await t.rejects(dialEnrolment(endpoint, wrong), { code: 'wrongSecret' });
  await until('the node has refused the wrong secret', () => refused.length > 0);
  t.same(refused, ['wrongSecret']);
});

t.test('dialEnrolment is refused by a cluster with another name', async (t) => {
  const { endpoint } = await open(t, null);
  const other = deriveSecretKeys('office', 'a secret that is long enough');
  await t.rejects(dialEnrolment(endpoint, other), { code: 'otherCluster' });
});

t.test('dialMember tells both members the other’s identity, and rejects an unexpected node', async (t) => {
  const authority = await createCertificateAuthority('shop', clusterId);
  const [a, b] = [await makeMember(authority), await makeMember(authority)];
  const { endpoint } = await open(t, a);
  const { socket, nodeId } = await dialMember(endpoint, alpn.rpc, b, a.nodeId, 'a');
  t.equal(nodeId, a.nodeId);
  const client = new RpcClient(socket, memberFrameLimitBytes);
  t.same(await client.request('ping', {}, 5000), { method: 'ping', peer: b.nodeId });
  client.close();
  await t.rejects(dialMember(endpoint, alpn.rpc, b, 'ffffffffffffffff' as NodeId, 'a'), {
    code: 'untrusted',
  });
});

t.test('openPeerPort refuses a member whose certificate comes from another CA', async (t) => {
  const ours = await makeMember(await createCertificateAuthority('shop', clusterId));
  const stranger = await makeMember(await createCertificateAuthority('shop', clusterId));
  const { endpoint, refused } = await open(t, ours);
  await t.rejects(dialMember(endpoint, alpn.rpc, stranger, null, 'a'), { code: 'untrusted' });
  // A hostile client accepts any server. With the credentials `trusting`, `dialMember` accepts this server,
  // so only the server can refuse the connection.
  const trusting = { ...stranger, caCertificate: ours.caCertificate };
  const { socket } = await dialMember(endpoint, alpn.rpc, trusting, null, 'a');
  const client = new RpcClient(socket, memberFrameLimitBytes);
  await t.rejects(client.request('ping', {}, 5000), RpcError);
  await until('the node has refused the certificate', () => refused.includes('untrusted'));
  t.ok(refused.includes('untrusted'));
});

t.test(
  'openPeerPort closes connections that send garbage or a giant frame, and continues to work',
  async (t) => {
    const { endpoint, refused } = await open(t, null);
    const garbage = net.connect(endpoint.port, endpoint.host);
    garbage.on('error', () => {});
    garbage.write(Buffer.alloc(4096, 0x41));
    await until('the node has refused the garbage', () => refused.includes('garbage') && garbage.destroyed);
    const giant = await dialEnrolment(endpoint, keys);
    giant.on('error', () => {});
    giant.write(Buffer.from([0xff, 0xff, 0xff, 0xff, 1, 2, 3]));
    giant.resume();
    await until('the connection with the giant frame is closed', () => giant.destroyed);
    const client = new RpcClient(await dialEnrolment(endpoint, keys), strangerFrameLimitBytes);
    t.same(await client.request('still there', {}, 5000), { method: 'still there' });
    client.close();
  },
);

t.test('openPeerPort says what to do when its port is in use', async (t) => {
  const { endpoint } = await open(t, null);
  const again = openPeerPort({ address: '127.0.0.1', port: endpoint.port }, findKey, {
    onRaft: () => {},
    onRpc: () => {},
    onEnrolment: () => {},
    onRefused: () => {},
  });
  await t.rejects(again, { message: /in use by another program: stop it, or set peers\.port/ });
});

t.test('RpcClient rejects pending requests when the connection ends', async (t) => {
  const { endpoint } = await open(t, null, {
    onEnrolment: (socket) => setTimeout(() => socket.destroy(), 50),
  });
  const client = new RpcClient(await dialEnrolment(endpoint, keys), strangerFrameLimitBytes);
  await t.rejects(client.request('hello', {}, 5000), { code: 'closed' });
});

t.test('RaftLinks delivers messages, and drops a connection whose other end is silent', async (t) => {
  const authority = await createCertificateAuthority('shop', clusterId);
  const [a, b] = [await makeMember(authority), await makeMember(authority)];
  const received: Message[] = [];
  let silent = false;
  let connections = 0;
  const { endpoint } = await open(t, a, {
    onRaft: (socket, peer) => {
      connections += 1;
      if (silent) socket.resume();
      else
        receiveMessages(socket, peer.nodeId, 'a', {
          onMessage: (message) => received.push(message),
          onEnd: () => {},
        });
    },
  });
  const book = new AddressBook();
  book.add(a.nodeId, endpoint);
  const links = new RaftLinks(b, book, gate());
  t.teardown(() => links.close());
  const message: Message = { type: 'timeoutNow', from: b.nodeId, to: a.nodeId, term: 1 as Term };
  const sending = setInterval(() => links.send(message), 20);
  t.teardown(() => clearInterval(sending));
  await until('a message has arrived', () => received.length > 0);
  t.same(received[0], message);
  t.equal(connections, 1, 'no second connection is opened while the first one works');
  silent = true;
  received.length = 0;
  // The next connection stays open, but its receiver sends no signs of life. To the sender, this looks like a
  // machine that lost power.
  links.close();
  const others = new RaftLinks(b, book, gate());
  t.teardown(() => others.close());
  const sendingOn = setInterval(() => others.send(message), 20);
  t.teardown(() => clearInterval(sendingOn));
  await until('a new connection is opened', () => connections >= 2);
  silent = false;
  await until('a message has arrived', () => received.length > 0);
  t.ok(connections >= 3, 'the silent connection was given up, and a new one was opened');
});

t.test('RaftLinks delivers a request for a vote, or a vote, although no connection was open', async (t) => {
  const authority = await createCertificateAuthority('shop', clusterId);
  const [a, b] = [await makeMember(authority), await makeMember(authority)];
  const received: Message[] = [];
  const { endpoint } = await open(t, a, {
    onRaft: (socket, peer) =>
      receiveMessages(socket, peer.nodeId, 'a', {
        onMessage: (message) => received.push(message),
        onEnd: () => {},
      }),
  });
  const book = new AddressBook();
  book.add(a.nodeId, endpoint);
  const route = { from: b.nodeId, to: a.nodeId, term: 2 as Term };
  const log = { lastIndex: 5 as LogIndex, lastTerm: 1 as Term };
  const votes: Message[] = [
    { ...route, ...log, type: 'voteRequest', preVote: true, transfer: false },
    { ...route, type: 'voteResponse', preVote: true, granted: true },
  ];
  for (const vote of votes) {
    received.length = 0;
    const links = new RaftLinks(b, book, gate());
    t.teardown(() => links.close());
    links.send({ ...vote, term: 1 as Term });
    links.send(vote);
    await until('a message has arrived', () => {
      links.send({ ...route, type: 'timeoutNow' });
      return received.length > 0;
    });
    t.same(received[0], vote, `the last ${vote.type} arrives first`);
    links.close();
  }
});

t.test('RaftLinks leaves out the first repeat of a confirmation, but no other response', async (t) => {
  const authority = await createCertificateAuthority('shop', clusterId);
  const [a, b] = [await makeMember(authority), await makeMember(authority)];
  const received: Message[] = [];
  const sockets: { destroy(): void }[] = [];
  const { endpoint } = await open(t, a, {
    onRaft: (socket, peer) => {
      sockets.push(socket);
      receiveMessages(socket, peer.nodeId, 'a', {
        onMessage: (message) => received.push(message),
        onEnd: () => {},
      });
    },
  });
  const book = new AddressBook();
  book.add(a.nodeId, endpoint);
  const links = new RaftLinks(b, book, gate());
  t.teardown(() => links.close());
  const route = { from: b.nodeId, to: a.nodeId, term: 1 as Term };
  const index = 5 as LogIndex;
  const first = {
    ...route,
    type: 'appendResponse',
    session: 1,
    accepted: true,
    index,
    hintIndex: index,
    hintTerm: route.term,
  } as const;
  const connect = (count: number): Promise<unknown> =>
    until('a message has arrived over a new connection', () => {
      if (sockets.length < count) received.length = 0;
      links.send({ ...route, type: 'timeoutNow' });
      return received.length > 0;
    });
  const responses = (): Message[] => received.filter(({ type }) => type === 'appendResponse');
  await connect(1);
  const others = [{ index: 6 as LogIndex }, { session: 2 }, { term: 2 as Term }, { accepted: false }];
  const different = others.flatMap((other) => [{ ...first, ...other }, first]);
  const sent = [first, first, first, ...different];
  for (const message of sent) links.send(message);
  await until('all responses have arrived', () => responses().length >= sent.length - 1);
  t.same(responses(), sent.slice(1));
  sockets[0]?.destroy();
  received.length = 0;
  await connect(2);
  links.send(first);
  await t.resolves(until('the repeat arrives over the new connection', () => responses().length === 1));
});

t.test(
  'receiveMessages takes the sender from the certificate, and closes a connection that sends garbage',
  async (t) => {
    const authority = await createCertificateAuthority('shop', clusterId);
    const [a, b] = [await makeMember(authority), await makeMember(authority)];
    const received: Message[] = [];
    const { endpoint } = await open(t, a, {
      onRaft: (socket, peer) =>
        receiveMessages(socket, peer.nodeId, 'a', {
          onMessage: (message) => received.push(message),
          onEnd: () => {},
        }),
    });
    const { socket } = await dialMember(endpoint, alpn.raft, b, a.nodeId, 'a');
    writeFrame(socket, encodeMessage({ type: 'timeoutNow', from: a.nodeId, to: a.nodeId, term: 1 as Term }));
    socket.resume();
    await until('a message has arrived', () => received.length > 0);
    t.equal(received[0]?.from, b.nodeId);
    writeFrame(socket, new Uint8Array([1, 99, 0]));
    await until('the connection with the invalid message is closed', () => socket.destroyed);
    t.equal(received.length, 1);
  },
);

t.test('a DialError names an IPv6 address in brackets', async (t) => {
  const server = net.createServer((socket) => socket.destroy());
  t.teardown(() => server.close());
  const isListening = await new Promise((resolve) => {
    server.once('error', () => resolve(false)).listen(0, '::1', () => resolve(true));
  });
  if (!isListening) {
    t.pass('this machine has no IPv6', { skip: true });
    return;
  }
  const { port } = server.address() as net.AddressInfo;
  await t.rejects(dialEnrolment({ host: '::1', port }, keys), {
    name: 'DialError',
    message: new RegExp(`^\\[::1\\]:${port} `),
  });
});
