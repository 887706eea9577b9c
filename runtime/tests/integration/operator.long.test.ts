/**
 * Runs agents as processes, and sends requests to their peer ports, as an operator does from another machine.
 * Some requests use a key that the agents do not know.
 */
import { spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import tls from 'node:tls';
import t, { type Test } from 'tap';
import { parse } from 'yaml';
import type { ClusterStatus } from '../../admin/protocol.ts';
import { untilWhole } from '../../admin/testing/cluster-waits.ts';
import { createCertificateAuthority, createSelfSigned } from '../../cluster/certificates/certificates.ts';
import { KnownClusters } from '../../cluster/operator/known-clusters.ts';
import { alpn } from '../../peers/alpn.ts';
import { fc } from '../../testing/fast-check.ts';
import { until } from '../../testing/until.ts';
import { makePerson, trivet } from './testing/person.ts';
import { loopbackCluster, makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(300_000);

function knownIn(home: string): string[] {
  const directory = path.join(home, 'trivet/known-clusters');
  return existsSync(directory) ? readdirSync(directory) : [];
}

/**
 * Opens a connection like `trivet --server`, and sends bytes. Returns how many bytes the node had sent when
 * the connection was closed.
 */
async function knock(
  node: TestNode,
  own: { privateKey: string; certificate: string } | null,
  bytes: Uint8Array,
): Promise<number> {
  const [host = '', port = ''] = node.address.split(':');
  return new Promise((resolve) => {
    let received = 0;
    const socket = tls.connect({
      host,
      port: Number(port),
      ALPNProtocols: [alpn.operator],
      rejectUnauthorized: false,
      ...(own === null ? {} : { key: own.privateKey, cert: own.certificate }),
    });
    socket.once('secureConnect', () => socket.write(bytes));
    socket.on('data', (chunk: Buffer) => (received += chunk.length));
    socket.on('error', () => {});
    socket.once('close', () => resolve(received));
    // The node keeps an operator's connection open after its answer.
    socket.once('data', () => setTimeout(() => socket.destroy(), 3_000).unref());
    socket.setTimeout(60_000, () => socket.destroy());
  });
}

t.test('an operator sees a waiting machine, then the cluster, and gets a kubeconfig', async (t) => {
  t.testdir({});
  const { home, publicKey } = makePerson(t, 'home');
  const operators = [{ name: 'ada', key: publicKey }];
  const nodes = await makeNodes(t, { size: 4, more: { operators } });
  const [first, second, third, fourth] = nodes as [TestNode, TestNode, TestNode, TestNode];
  first.start();
  const blank = await until('the waiting machine answers', async () => {
    const answer = await trivet(home, 'status', '--server', first.address);
    return answer.code === 0 ? answer : null;
  });
  t.match(blank.out, /^high-availability: no\n/);
  t.match(blank.out, /this node: .*, blank\n/);
  const { self } = await first.status();
  t.match(self.fingerprint, /^[0-9a-f]{64}$/);
  t.ok(self.fingerprint?.startsWith(self.id), 'the id is the start of the fingerprint');
  t.match(blank.out, `answered:  key SHA256:${self.fingerprint} (only this key identifies the node`);
  t.same(knownIn(home), [], 'nothing is stored about a machine without a cluster');
  const known = new KnownClusters(path.join(home, 'trivet'));
  const { certificate } = await createCertificateAuthority('old', '0011223344556677');
  const old = { name: 'old', clusterName: 'old', clusterId: '0011223344556677', servers: [first.address] };
  known.save({ ...old, ca: certificate });
  const strange = await trivet(home, 'status', '--server', first.address);
  t.match(strange, {
    code: 0,
    err: /the cluster old answered at .* before\. The machine that answers now is not a member/,
  });
  rmSync(known.fileOf('old'));
  const none = await trivet(home, 'kubeconfig', '--server', first.address);
  t.match(none, { code: 1, out: '', err: /not a member of a cluster yet/ });

  for (const node of nodes.slice(1)) node.start();
  const waited = await trivet(home, 'status', '--server', first.address, '--wait-ha', '--json');
  t.equal(waited.code, 0);
  t.match(waited.err, /first use: the cluster test is known from now on by its CA, SHA256:[0-9a-f]{64}/);
  const status = JSON.parse(waited.out) as ClusterStatus;
  t.match(status, { highAvailability: true, clusterName: 'test', self: { id: self.id, state: 'member' } });
  t.ok('system' in status, 'the status contains the section "system"');
  t.same(knownIn(home), ['test.json']);
  await untilWhole(loopbackCluster(nodes));

  const file = path.join(home, 'kubeconfig');
  for (const node of [second, fourth]) {
    const made = await trivet(home, 'kubeconfig', '--server', node.address, '--out', file, '--force');
    t.equal(made.code, 0, made.err);
    t.notMatch(made.err, 'first use', 'the cluster’s CA proves the identity of another node');
    t.match(made.err, /It contains 4 nodes, each as a context/);
  }
  // These agents have no journal, so the command only says where the log is. `qemu-tests/scenarios/` tests
  // the command with a journal.
  t.match(await trivet(home, 'logs', '--server', second.address), {
    code: 1,
    err: /This agent does not run in an image of Trivet, so its log is where it was started/,
  });
  t.equal(statSync(file).mode & 0o777, 0o600);
  t.match(await trivet(home, 'kubeconfig', '--server', second.address, '--out', file), {
    code: 2,
    err: /exists/,
  });
  checkKubeconfig(t, readFileSync(file, 'utf8'), home);
  // The cluster's CA proves only that some member answers. `--fingerprint` also checks which member it is.
  const fingerprint = (await third.status()).self.fingerprint ?? '';
  const right = await trivet(
    home,
    'status',
    '--server',
    third.address,
    '--fingerprint',
    `SHA256:${fingerprint}`,
  );
  t.equal(right.code, 0);
  const other = await trivet(home, 'status', '--server', second.address, '--fingerprint', fingerprint);
  t.match(other, { code: 1, out: '', err: /the fingerprint of its key is [0-9a-f]{64}, not / });
  const misnamed = await trivet(home, 'status', '--server', second.address, '--cluster', 'shop');
  t.match(misnamed, { code: 1, err: /belongs to the cluster that is known here as test/ });
});

function checkKubeconfig(t: Test, text: string, directory: string): void {
  const config = parse(text);
  const at = (name: string): string => path.join(directory, name);
  const decode = (field: string): string => Buffer.from(field, 'base64').toString();
  const { cluster } = config.clusters[0];
  const { user } = config.users[0];
  t.match(config, { kind: 'Config', 'current-context': 'test', users: [{ name: 'ada@test' }] });
  t.match(cluster, { server: 'https://127.0.0.1:6443', 'tls-server-name': 'kubernetes' });
  writeFileSync(at('ca.pem'), decode(cluster['certificate-authority-data']));
  writeFileSync(at('client.pem'), decode(user['client-certificate-data']));
  writeFileSync(at('client.key'), decode(user['client-key-data']));
  const words = ['verify', '-purpose', 'sslclient', '-CAfile', at('ca.pem'), at('client.pem')];
  t.match(spawnSync('openssl', words, { encoding: 'utf8' }), { status: 0, stdout: /client\.pem: OK/ });
  const certificate = new X509Certificate(readFileSync(at('client.pem')));
  t.equal(certificate.subject, 'CN=ada\nO=system:masters');
  t.notMatch(certificate.subjectAltName, /node/, 'the certificate does not identify a node');
}

t.test('an agent refuses, counts and throttles clients with unknown keys, but not operators', async (t) => {
  t.testdir({});
  const operator = makePerson(t, 'home');
  const stranger = makePerson(t, 'stranger');
  const operators = [{ name: 'ada', key: operator.publicKey }];
  const [node, closed] = await makeNodes(t, {
    size: 2,
    moreOf: (index) => (index === 0 ? { operators } : {}),
    expect: 1,
    clusterOf: (index) => ({ name: `test-${index}`, secret: 'a secret for tests, long enough', expect: 1 }),
  });
  node!.start();
  closed!.start();
  await until('the node is a member', async () => (await node!.status()).self.state === 'member');
  const refused = await trivet(stranger.home, 'status', '--server', node!.address);
  t.match(refused, {
    code: 1,
    out: '',
    err: /This node knows no operator with this key\..*The request used the key .*SHA256:/,
  });
  t.same(knownIn(stranger.home), []);
  const certificate = await createSelfSigned(stranger.privateKey, 'operator');
  const own = { privateKey: stranger.privateKey, certificate };
  const knocks = await Promise.all(Array.from({ length: 80 }, () => knock(node!, own, Buffer.from('x'))));
  const explained = knocks.filter((received) => received > 0).length;
  t.ok(
    explained >= 25 && explained < 60,
    `${explained} of 80 refused clients got the reason, and the others got no answer`,
  );
  t.match(
    (await node!.status()).warnings.join(),
    /127\.0\.0\.1 asked 8\d times with a key that is not an operator's/,
  );
  // The throttle ends half a second after the last failure, and further failures bring it back.
  await until(
    'a client without a key is throttled too',
    async () => (await knock(node!, null, Buffer.from('x'))) === 0,
  );
  const right = await trivet(operator.home, 'status', '--server', node!.address);
  t.equal(right.code, 0, right.err);
  await until('the other node is a member', async () => (await closed!.status()).self.state === 'member');
  const noDoor = await trivet(operator.home, 'status', '--server', closed!.address);
  t.match(noDoor, { code: 1, err: /or a node whose configuration names no operators/ });
});

t.test('an operator can use only the permitted methods, and invalid data changes nothing', async (t) => {
  t.testdir({});
  const operator = makePerson(t, 'home');
  const [node] = await makeNodes(t, {
    size: 1,
    expect: 1,
    more: { operators: [{ name: 'ada', key: operator.publicKey }] },
  });
  node!.start();
  await until('the node is a member', async () => (await node!.status()).self.state === 'member');
  const own = { ...operator, certificate: await createSelfSigned(operator.privateKey, 'operator') };
  const frame = (text: string): Buffer => {
    const json = Buffer.from(text);
    const head = Buffer.alloc(8);
    head.writeUInt32BE(json.length + 4, 0);
    head.writeUInt32BE(json.length, 4);
    return Buffer.concat([head, json]);
  };
  await until('the node stores a key', () => node!.put('key', 'value'));
  const everything = (): Promise<unknown> => node!.request('kv.get', { key: '', prefix: true });
  const itemsOf = async (): Promise<unknown> => ((await everything()) as { items: unknown }).items;
  const before = await itemsOf();
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.uint8Array({ maxLength: 2_000 }),
        fc.json().map(frame),
        fc
          .record({ id: fc.nat(), method: fc.string(), params: fc.object() })
          .map((value) => frame(JSON.stringify(value))),
      ),
      async (bytes) => {
        const sent = knock(node!, own, bytes);
        const strange = knock(node!, null, bytes);
        await Promise.race([sent, new Promise((resolve) => setTimeout(resolve, 50))]);
        await Promise.race([strange, new Promise((resolve) => setTimeout(resolve, 50))]);
      },
    ),
    { numRuns: 60 },
  );
  for (const method of ['kv.put', 'node.remove', 'cluster.sealingKey', 'system.reset', 'constructor']) {
    const answer = await knock(node!, own, frame(JSON.stringify({ id: 1, method, params: {} })));
    t.ok(answer > 0 && answer < 200, `${method}: a refusal of ${answer} bytes`);
  }
  t.same(await itemsOf(), before);
  t.match((await node!.status()).nodes, [{ role: 'voter' }], 'the members are unchanged');
  t.ok(node!.running);
  t.equal((await trivet(operator.home, 'status', '--server', node!.address)).code, 0);
});

t.test('trivet refuses an unknown CA, but accepts the successor of a known CA', async (t) => {
  t.testdir({});
  const { home, publicKey } = makePerson(t, 'home');
  const operators = [{ name: 'ada', key: publicKey }];
  const nodes = await makeNodes(t, {
    size: 3,
    more: { operators },
    clusterOf: (index) => ({
      name: 'test',
      secret: `a secret for tests, number ${index === 2 ? 2 : 0}`,
      expect: index === 2 ? 1 : 2,
    }),
  });
  for (const node of nodes) node.start();
  await until('there are two clusters', async () => {
    const states = await Promise.all(nodes.map((node) => node.status()));
    return states.every(({ self, leader }) => self.state === 'member' && leader !== null);
  });
  const [first, second, stranger] = nodes as [TestNode, TestNode, TestNode];
  t.equal((await trivet(home, 'status', '--server', first.address)).code, 0);
  const refused = await trivet(home, 'status', '--server', stranger.address);
  t.match(refused, {
    code: 1,
    out: '',
    err: /the cluster test is known by the CA SHA256:.*Somebody may be intercepting.*remove .*test\.json/,
  });
  const named = await trivet(home, 'status', '--server', stranger.address, '--cluster', 'other-site');
  t.match(named, { code: 0, err: /the cluster other-site is known from now on/ });
  t.same(knownIn(home), ['other-site.json', 'test.json']);
  const pinned = (): string =>
    JSON.parse(readFileSync(path.join(home, 'trivet/known-clusters/test.json'), 'utf8')).ca;
  const old = pinned();

  // The CA is replaced twice while the operator runs no `trivet` command. So the nodes no longer trust the CA
  // that the operator has pinned.
  for (let change = 0; change < 2; change += 1) {
    await until('the cluster creates a new CA', () => first.request('ca', { action: 'rotate' }));
    await until('only the new CA is trusted', async () => {
      const { waitingFor } = (await second.request('ca', { action: 'status' })) as { waitingFor: unknown };
      return waitingFor === null;
    });
  }
  const followed = await trivet(home, 'status', '--server', second.address);
  t.equal(followed.code, 0, followed.err);
  t.notMatch(followed.err, 'first use');
  t.not(pinned(), old, 'trivet has replaced the pinned CA');
  t.equal((await trivet(home, 'status', '--server', first.address, '--cluster', 'test')).code, 0);
});

t.test('trivet reports a missing key, an unreachable node and wrong options', async (t) => {
  const home = t.testdir({});
  t.match(await trivet(home, 'status', '--server', '127.0.0.1:1'), {
    code: 1,
    err: /operator\.key cannot be read/,
  });
  t.match(await trivet(home, 'kubeconfig'), { code: 2, err: /needs --server/ });
  t.match(await trivet(home, 'status', '--cluster', 'x'), { code: 2, err: /--server ADDRESS/ });
  const { keys } = makePerson(t, 'person');
  t.match(await trivet(home, 'status', '--keys', keys, '--server', '127.0.0.1:1'), {
    code: 1,
    err: /cannot be reached/,
  });
  t.match(await trivet(home, 'status', '--keys', keys, '--server', '127.0.0.1:1', '--fingerprint', 'ab'), {
    code: 2,
  });
  t.match(await trivet(home, 'status', '--keys', keys, '--server', '127.0.0.1:1', '--cluster', '../x'), {
    code: 2,
  });
});
