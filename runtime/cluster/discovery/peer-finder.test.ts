/** Tests how a member finds its peers by real TLS connections on loopback. */

import { once } from 'node:events';
import net from 'node:net';
import t, { type Test } from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { AddressBook } from '../../peers/address-book.ts';
import type { Endpoint } from '../../peers/endpoint.ts';
import { createInstance } from '../../peers/instances.ts';
import { openPeerPort } from '../../peers/listener.ts';
import type { Credentials } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import { until } from '../../testing/until.ts';
import { createCertificateAuthority } from '../certificates/certificates.ts';
import { makeCredentials } from '../testing/make-credentials.ts';
import { Candidates } from './candidates.ts';
import { PeerFinder } from './peer-finder.ts';

const clusterId = '00112233aabbccdd';
const authority = await createCertificateAuthority('shop', clusterId);
const nobody: Endpoint = { host: '127.0.0.1', port: 1 };

interface Peer {
  readonly credentials: Credentials;
  readonly endpoint: Endpoint;
  readonly refused: string[];
}

async function listen(t: Test, credentials: Credentials): Promise<Peer> {
  const refused: string[] = [];
  const port = await openPeerPort({ address: '127.0.0.1', port: 0 }, () => null, {
    onRaft: (socket) => socket.destroy(),
    onRpc: (socket) => socket.resume(),
    onEnrolment: (socket) => socket.destroy(),
    onRefused: (_address, _kind, reason) => refused.push(reason),
  });
  port.setCredentials(credentials);
  t.teardown(() => port.close());
  return { credentials, endpoint: { host: '127.0.0.1', port: port.port }, refused };
}

async function startFinder(t: Test, own?: Credentials) {
  const book = new AddressBook();
  const candidates = new Candidates((id) => book.has(id));
  const eager: boolean[] = [];
  const finder = new PeerFinder({
    instance: createInstance(),
    credentials: own ?? (await makeCredentials(authority, clusterId)),
    book,
    candidates,
    log: createLog(() => {}),
    onEager: (value: boolean) => eager.push(value),
  });
  t.teardown(() => finder.close());
  const offer = (endpoint: Endpoint, id: NodeId | null): void => {
    candidates.offer({ endpoint, id, origin: id === null ? 'lookedUp' : 'heard' }, performance.now());
  };
  return { book, offer, eager };
}

t.test('PeerFinder finds the missing peer at an endpoint that was offered without a node ID', async (t) => {
  const peer = await listen(t, await makeCredentials(authority, clusterId));
  const { book, offer, eager } = await startFinder(t);
  const { nodeId } = peer.credentials;
  for (let port = 2; port < 6; port += 1) book.add(nodeId, { host: '127.0.0.1', port });
  offer(nobody, null);
  offer(peer.endpoint, null);
  await until('the address book has an address where the peer answered', () => book.missing().length === 0);
  t.same(book.first(nodeId), peer.endpoint, 'the right endpoint comes before the four stale ones');
  await until('the search is over', () => eager.at(-1) === false);
  t.ok(eager.includes(true), 'during the search, the sources were told to search often');
  t.same(peer.refused, [], 'the peer refused no connection');
});

t.test('PeerFinder finds a peer at its new endpoint while the old one still works', async (t) => {
  const peer = await listen(t, await makeCredentials(authority, clusterId));
  const { book, offer } = await startFinder(t);
  book.confirm(peer.credentials.nodeId, nobody);
  offer(peer.endpoint, peer.credentials.nodeId);
  await until('the new endpoint is in the address book', () =>
    book.knows(peer.credentials.nodeId, peer.endpoint),
  );
  t.same(book.first(peer.credentials.nodeId), peer.endpoint);
});

t.test(
  'PeerFinder adds an endpoint to the address book only if a member proves its identity there',
  async (t) => {
    const [member, other] = await Promise.all([
      listen(t, await makeCredentials(authority, clusterId)),
      listen(t, await makeCredentials(authority, clusterId)),
    ]);
    const strangers = await createCertificateAuthority('shop', clusterId);
    const stranger = await listen(t, await makeCredentials(strangers, clusterId));
    const deaf = net.createServer().listen(0, '127.0.0.1');
    t.teardown(() => deaf.close());
    await once(deaf, 'listening');
    const { book, offer } = await startFinder(t);
    const { nodeId } = member.credentials;
    book.confirm(nodeId, member.endpoint);
    offer(stranger.endpoint, nodeId);
    offer({ host: '127.0.0.1', port: (deaf.address() as net.AddressInfo).port }, nodeId);
    offer(nobody, nodeId);
    // Another member listens at this endpoint, so the address book gets the endpoint under that member's id.
    offer(other.endpoint, nodeId);
    await until('the endpoint of the other member was tried', () =>
      book.knows(other.credentials.nodeId, other.endpoint),
    );
    await until('the stranger was tried', () => stranger.refused.length > 0);
    t.same(
      book.entries(),
      [
        { id: nodeId, endpoint: member.endpoint },
        { id: other.credentials.nodeId, endpoint: other.endpoint },
      ],
      'the address book has only the proved endpoints',
    );
  },
);

t.test('PeerFinder does not add its own node to the address book', async (t) => {
  const own = await listen(t, await makeCredentials(authority, clusterId));
  const peer = await listen(t, await makeCredentials(authority, clusterId));
  const { book, offer } = await startFinder(t, own.credentials);
  book.add(peer.credentials.nodeId, nobody);
  offer(own.endpoint, null);
  offer(peer.endpoint, null);
  await until('the peer is found', () => book.missing().length === 0);
  t.notOk(book.has(own.credentials.nodeId));
});
