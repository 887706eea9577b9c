/** Runs agents as processes, and makes machines members with "trivet join". */
import { existsSync, readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { connectAdmin } from '../../admin/client.ts';
import type { TokensAnswer } from '../../admin/protocol.ts';
import { untilLeading } from '../../admin/testing/cluster-waits.ts';
import { joinFile } from '../../config/member-file.ts';
import { parseToken } from '../../peers/token.ts';
import { runtimeCommand } from '../../testing/commands.ts';
import { freePorts } from '../../testing/free-ports.ts';
import { until } from '../../testing/until.ts';
import { loopbackCluster, makeNodes, type TestNode } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const { run } = runtimeCommand;

const join = (node: TestNode, ...words: string[]) => run(['join', ...words, '--socket', node.socket]);

async function createToken(node: TestNode, more: object = {}): Promise<string> {
  const make = async () => (await node.request('token', { action: 'create', ...more })) as TokensAnswer;
  return (await until('the node creates a token', make)).created!.token;
}

/**
 * Starts two clusters of one node each. Also starts machines whose configuration names neither a cluster nor
 * addresses.
 */
async function stage(t: Test, blanks: number) {
  const nodes = await makeNodes(t, {
    size: 2 + blanks,
    more: { discovery: { mdns: false, addresses: [] } },
    clusterOf: (i) => {
      const name = ['edge', 'other'][i];
      return name === undefined ? undefined : { name, secret: `a long secret of ${name}`, expect: 1 };
    },
    bootOf: (i) => (i < 2 ? undefined : '# nothing is said here\n'),
  });
  for (const node of nodes) node.start();
  const [member, other, ...machines] = nodes as [TestNode, TestNode, ...TestNode[]];
  for (const node of [member, other]) await untilLeading(loopbackCluster([node]));
  for (const node of machines)
    await until('the machine waits', async () => (await node.status()).self.state === 'waiting');
  return { member, other, machines };
}

const stateOf = async (node: TestNode): Promise<string> => (await node.status()).self.state;

t.test('a waiting machine becomes a member without a restart of its agent, and stays a member', async (t) => {
  const { member, machines } = await stage(t, 1);
  const [machine] = machines as [TestNode];
  const token = await createToken(member);
  const { pid } = machine;
  const joined = await join(machine, member.address, '--token', token);
  t.equal(joined.code, 0, joined.err);
  t.match(joined.out, /The cluster "edge" \([0-9a-f]{16}\) is at 127\.0\.0\.1:\d+: joining it\.\n/);
  t.match(joined.out, /This machine \([0-9a-f]{16}\) is now a member of edge \([0-9a-f]{16}\)\. .*\n$/);
  t.equal(machine.pid, pid, 'the agent was not restarted');
  await until('the cluster has two members', async () => (await member.status()).nodes.length === 2);
  await machine.put('key', 'from the new node');
  t.equal(await member.get('key'), 'from the new node');
  await until('the token was deleted from the configuration', async () => {
    const { secret } = parseToken(token)!;
    return !readFileSync(joinFile(machine.dataDirectory), 'utf8').includes(secret);
  });
  await machine.stop('SIGKILL');
  machine.start();
  await until('the restarted machine is a member', async () => (await stateOf(machine)) === 'member');
  const again = await join(machine, member.address, '--token', token, '--json');
  t.equal(again.code, 0, again.err);
  t.match(JSON.parse(again.out), { clusterName: 'edge', already: true });
  const late = await join(machine, member.address, '--token', token, '--witness');
  t.match(late, { code: 1, err: /is a member, but not a witness/ });
  const explained = await run(['config', '--explain', '--socket', machine.socket]);
  t.match(explained.out, /cluster\.name: "edge" +# .*join\.yaml, line \d/);
  t.match(explained.out, /discovery\.addresses: \["127\.0\.0\.1:\d+"\] +# .*join\.yaml/);
  t.strictSame((await machine.status()).warnings, []);
  t.notMatch(machine.output, parseToken(token)!.secret, 'the log does not contain the secret of the token');
});

t.test('a machine that cannot join says why and what to do, and does not change', async (t) => {
  const { member, other, machines } = await stage(t, 2);
  const [machine, second] = machines as [TestNode, TestNode];
  const [closed] = (await freePorts(1)) as [number];
  const good = await createToken(member);
  const [revoked, expired] = [await createToken(member), await createToken(member, { ttlSeconds: 1 })];
  await member.request('token', { action: 'revoke', id: parseToken(revoked)!.id });
  const change = (at: number): string =>
    good.slice(0, at) + (good[at] === '0' ? '1' : '0') + good.slice(at + 1);
  await until('the token has expired', async () => {
    const { tokens } = (await member.request('token', { action: 'list' })) as TokensAnswer;
    return tokens.find(({ id }) => id === parseToken(expired)!.id)?.expiresInSeconds === 0;
  });
  // Wait a little longer, because the cluster's clock counts whole seconds.
  await new Promise((resolve) => setTimeout(resolve, 1_500));
  const cases: readonly (readonly [string, readonly string[], RegExp])[] = [
    [
      'an address without an agent',
      [`127.0.0.1:${closed}`, '--token', good, '--timeout', '2'],
      /cannot be reached: .*Is the address right/,
    ],
    [
      'an unknown host name',
      ['nobody.invalid', '--token', good, '--timeout', '2'],
      /nobody\.invalid cannot be looked up/,
    ],
    [
      'a revoked token',
      [member.address, '--token', revoked],
      /does not know this token: it belongs to another cluster, was revoked/,
    ],
    ['a token of another cluster', [other.address, '--token', good], /does not know this token/],
    [
      'an expired token',
      [member.address, '--token', expired],
      /The cluster "edge" says: This token has expired\. Ask for another/,
    ],
    [
      'a token with a wrong secret',
      [member.address, '--token', change(20)],
      /knows this token with another secret: the token was mistyped/,
    ],
    [
      'a token with a wrong CA',
      [member.address, '--token', change(50)],
      /does not have the CA that this token names/,
    ],
  ];
  for (const [name, words, message] of cases) {
    const { code, err } = await join(machine, ...words);
    t.equal(code, 1, name);
    t.match(err, message, name);
    t.match(err, /^trivet: .*Nothing was changed on this machine\.\n$/, name);
    t.equal(await stateOf(machine), 'waiting', name);
    t.notOk(existsSync(joinFile(machine.dataDirectory)), name);
  }
  const port = await join(machine, member.address, '192.0.2.1:0', '--token', good);
  t.match(port, { code: 2, err: /addresses, entry 2: must have a port from 1 to 65535/ });
  const joined = await join(machine, `127.0.0.1:${closed}`, member.address, '--token', good);
  t.equal(joined.code, 0, `one of several addresses is enough: ${joined.err}`);
  const used = await join(second, member.address, '--token', good);
  t.equal(used.code, 1);
  t.match(used.err, /The cluster "edge" says: This token was used by node [0-9a-f]{16}/);
  const moved = await join(machine, other.address, '--token', await createToken(other));
  t.equal(moved.code, 1);
  t.match(
    moved.err,
    /is a member of the cluster "edge" \([0-9a-f]{16}\) already.*trivet remove-node .*trivet reset/,
  );
  t.equal((await machine.status()).clusterName, 'edge');
});

t.test('a machine whose configuration names a cluster does not join another one', async (t) => {
  const { member } = await stage(t, 0);
  const [blank] = (await makeNodes(t, { size: 1 })) as [TestNode];
  blank.start();
  await until('the machine looks for its cluster', async () => (await stateOf(blank)) === 'blank');
  const { code, err } = await join(blank, member.address, '--token', await createToken(member));
  t.equal(code, 1);
  t.match(
    err,
    /configuration of this machine names the cluster "test".*replace cluster\.secret in the configuration/,
  );
});

t.test('after a power cut, a machine resumes its attempt to join by itself', async (t) => {
  const { member, machines } = await stage(t, 1);
  const [machine] = machines as [TestNode];
  const client = await connectAdmin(machine.socket);
  const begun = Promise.withResolvers<void>();
  const params = { addresses: [member.address], token: await createToken(member), timeoutSeconds: 60 };
  const asked = client.request('join', params, {
    timeoutMilliseconds: 90_000,
    onEvent: () => begun.resolve(),
  });
  asked.catch(() => {});
  await begun.promise;
  await until('the machine has stored the request to join', async () =>
    existsSync(joinFile(machine.dataDirectory)),
  );
  await machine.stop('SIGKILL');
  client.close();
  machine.start();
  await until('the machine is a member', async () => (await stateOf(machine)) === 'member');
  await until('the cluster knows the machine', async () => (await member.status()).nodes.length === 2);
});

t.test('a machine keeps trying to join after a timeout, and accepts another "trivet join"', async (t) => {
  const { member, other, machines } = await stage(t, 1);
  const [machine] = machines as [TestNode];
  const token = await createToken(member);
  const client = await connectAdmin(machine.socket);
  t.teardown(() => client.close());
  // Stop the cluster's only member at the moment when the machine begins to join.
  const stopIt = (event: unknown): void => {
    if (/joining it/.test((event as { text: string }).text)) process.kill(member.pid!, 'SIGSTOP');
  };
  const params = { addresses: [member.address], token, timeoutSeconds: 8 };
  const asked = client.request('join', params, { timeoutMilliseconds: 90_000, onEvent: stopIt });
  const error = await asked.then(
    () => null,
    (reason: Error) => reason,
  );
  process.kill(member.pid!, 'SIGCONT');
  if (error === null) t.comment('the machine joined before the signal stopped the cluster');
  else {
    t.match(error.message, /is not a member of "edge" yet: .*The machine continues to try/);
    const turned = await join(machine, other.address, '--token', await createToken(other));
    t.match(turned, turned.code === 0 ? { out: /is now a member of other/ } : { err: /already/ });
  }
  await until('the machine is a member', async () => (await stateOf(machine)) === 'member');
});

t.test('trivet join reports wrong arguments before it sends a request', async (t) => {
  const nowhere = ['--socket', '/nowhere'];
  const token = `t1-${'0'.repeat(8)}-${'0'.repeat(32)}-${'0'.repeat(32)}`;
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['--token', token], /Usage: trivet join ADDRESS/],
    [['192.0.2.1'], /join needs --token TOKEN/],
    [['192.0.2.1:a', '--token', token], /"192\.0\.2\.1:a" is not a valid node address: it must be HOST/],
    [['192.0.2.1', '--token', 'a secret'], /--token: it must be a token as/],
    [['192.0.2.1', '--token', token, '--timeout', '0'], /--timeout must be a whole number/],
  ];
  for (const [words, message] of cases) {
    const { code, err } = await run(['join', ...words, ...nowhere]);
    t.equal(code, 2, words.join(' '));
    t.match(err, message);
    t.notMatch(err, /a secret/);
  }
  const asked = await run(['join', '192.0.2.1', '--token', token, ...nowhere]);
  t.equal(asked.code, 1);
  t.match(asked.err, /No agent answers at \/nowhere/);
});
