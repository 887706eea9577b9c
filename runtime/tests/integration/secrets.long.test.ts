/**
 * Runs agents as processes with a secret on the boot partition, and tests that members delete the secret from
 * all their files.
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import type { TokensAnswer } from '../../admin/protocol.ts';
import type { ConfigReport } from '../../config/explain.ts';
import { enrolmentKeyFile } from '../../config/member-file.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const secret = 'a secret that must not stay';

/**
 * Searches all files of a machine, including its log and its state. Returns the files that contain the text.
 */
function filesWith(node: TestNode, text: string): string[] {
  return readdirSync(node.directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => path.join(entry.parentPath, entry.name))
    .filter((file) => readFileSync(file).includes(text));
}

async function isMember(node: TestNode): Promise<boolean> {
  return (await node.status()).self.state === 'member';
}

const block = (more: string): string => `# mine\ncluster:\n  name: test\n  ${more}\nnode: {}\n`;

t.test('a member deletes the secret, but the cluster still admits others by secret or token', async (t) => {
  const nodes = await makeNodes(t, {
    size: 6,
    bootOf: (i) =>
      i === 3 ? JSON.stringify({ cluster: { name: 'test', secret } }) : block(`secret: ${secret}`),
  });
  const founders = nodes.slice(0, 3);
  // A machine stays blank while it is alone.
  founders[0]!.start();
  await until(
    'a blank machine has a copy of the secret',
    async () => filesWith(founders[0]!, secret).length === 2,
  );
  for (const node of founders.slice(1)) node.start();
  await untilHighlyAvailable(nodes);
  const isForgotten = (node: TestNode) => async (): Promise<boolean> => filesWith(node, secret).length === 0;
  for (const node of founders) await until('the secret was deleted', isForgotten(node));
  t.match(
    readFileSync(founders[0]!.bootFile, 'utf8'),
    /^# mine\ncluster:\n {2}name: test\n {2}# taken out by trivet/,
  );

  for (const node of founders) await node.stop('SIGKILL');
  for (const node of founders) node.start();
  await untilHighlyAvailable(nodes);
  const report = (await founders[0]!.request('config.show')) as ConfigReport;
  t.equal(report.changed, false);
  t.same(
    report.sources.map(({ serves, problem }) => [serves, problem]),
    [
      ['now', null],
      ['now', null],
    ],
  );

  // The fifth node can reach a standby first. The standby must then forward the request to a voter, because
  // only voters can decrypt the key that is derived from the secret.
  for (const [i, node] of [nodes[3]!, nodes[4]!].entries()) {
    node.start();
    await until('the new node is a member', () => isMember(node));
    await until('the new node has deleted the secret', isForgotten(node));
    await until(
      'the new node is a standby',
      async () =>
        (await founders[0]!.status()).nodes.filter(({ role }) => role === 'standby').length === i + 1,
    );
  }
  t.same((await founders[0]!.status()).warnings, []);

  const victim = founders[2]!;
  await victim.stop('SIGKILL');
  writeFileSync(path.join(victim.dataDirectory, 'identity/key.pem'), 'not a key');
  victim.start();
  t.equal(await victim.ended(), 1);
  victim.start();
  await until('the node whose key was damaged becomes a new member', () => isMember(victim));

  await founders[0]!.request('nodes.enrolment', { action: 'close' });
  for (const node of nodes.slice(0, 5))
    await until(
      'every member has deleted the enrolment key',
      async () => !existsSync(enrolmentKeyFile(node.dataDirectory)),
    );

  const made = (await founders[1]!.request('token', { action: 'create' })) as TokensAnswer;
  const { token } = made.created!;
  const late = nodes[5]!;
  writeFileSync(late.bootFile, block(`token: ${token}`));
  late.start();
  await until('the last node is admitted by its token', () => isMember(late));
  await until('the token was deleted', async () => filesWith(late, token).length === 0);
  await late.stop('SIGTERM');
  late.start();
  await until('the restarted node stores a key', async () => (await late.put('key', 'value')) > 0);

  // Delete all data, as a factory reset does. The machine then needs a new configuration.
  await late.stop('SIGTERM');
  rmSync(late.dataDirectory, { recursive: true });
  late.start();
  const status = await until('the machine waits for a configuration', async () => {
    const now = await late.status();
    return now.self.state === 'waiting' ? now : null;
  });
  t.match(
    status.reason,
    /must say "cluster: \{ name: NAME, secret: SECRET \}" \(now: .*trivet\.yaml, line 2: cluster\.secret: is missing/,
  );
});

t.test('a member deletes the secret from the saved configuration of the platform', async (t) => {
  const [node] = await makeNodes(t, { size: 1, expect: 1 });
  const platform = block(`secret: ${secret}`);
  // The saved configuration of the platform. Earlier versions left the secret in it.
  const kept = path.join(node!.dataDirectory, 'platform-config.yaml');
  node!.start();
  await until('the node is a member', () => isMember(node!));
  await node!.stop('SIGTERM');
  writeFileSync(kept, platform);
  node!.start();
  await until('the node is a member', () => isMember(node!));
  t.match(readFileSync(kept, 'utf8'), /name: test\n {2}# taken out by trivet +\n/);
});
