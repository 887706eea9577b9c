/**
 * Runs agents as processes, and tests when the enrolment secret admits machines, and when an operator must
 * approve them.
 */
import t from 'tap';
import type { EnrolmentAnswer } from '../../admin/protocol.ts';
import { empty } from '../../testing/empty.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

const cluster = { name: 'test', secret: 'a secret for tests, long enough', expect: 3 };

async function askEnrolment(node: TestNode, action: string, more: object = {}): Promise<EnrolmentAnswer> {
  return (await node.request('nodes.enrolment', { action, ...more })) as EnrolmentAnswer;
}

async function isMember(node: TestNode): Promise<boolean> {
  return (await node.status()).self.state === 'member';
}

/** Starts the first three nodes and waits until they are a cluster. */
async function startThree(nodes: readonly TestNode[]): Promise<void> {
  for (const node of nodes.slice(0, 3)) node.start();
  await untilHighlyAvailable(nodes);
}

t.test('the secret admits only the allowed number of machines, and an operator can admit more', async (t) => {
  const nodes = await makeNodes(t, { size: 6, more: { cluster: { ...cluster, enrolment: { nodes: 4 } } } });
  await startThree(nodes);
  const late = nodes.slice(3);
  for (const node of late) node.start();
  const waiting = await until('one of the three late machines was admitted, and two wait', async () => {
    const { applicants } = await askEnrolment(nodes[0]!, 'list');
    return applicants.length === 2 && (await nodes[0]!.status()).nodes.length === 4 ? applicants : null;
  });
  const outside = await until('the admitted machine reports that it is a member', async () => {
    const others: TestNode[] = [];
    for (const node of late) if (!(await isMember(node))) others.push(node);
    return others.length === 2 ? others : null;
  });
  await until('a waiting machine knows why', async () =>
    /admits 4 machines .* has admitted 4 already\. .*trivet nodes approve [0-9a-f]{16}/.test(
      (await outside[0]!.status()).reason ?? '',
    ),
  );
  t.equal((await nodes[0]!.status()).warnings.filter((text) => /wants to join/.test(text)).length, 2);
  await t.rejects(
    askEnrolment(nodes[0]!, 'approve', { node: 'nobody' }),
    /There is no waiting machine "nobody"\. Waiting: /,
  );
  const [approved, refused] = waiting.map(({ id }) => id) as [string, string];
  await askEnrolment(nodes[0]!, 'approve', { node: approved });
  await until('the approved machine is a member', async () =>
    (await nodes[0]!.status()).nodes.some(({ id, online }) => id === approved && online),
  );
  t.match(await askEnrolment(nodes[0]!, 'list'), { applicants: [{ id: refused }], admitted: 4 });
  const opened = await askEnrolment(nodes[0]!, 'open');
  t.equal(opened.closed, null);
  await until('the last machine was admitted by the secret', async () => {
    const { nodes: members } = await nodes[0]!.status();
    return members.length === 6 && members.every(({ online }) => online);
  });
  t.match(await askEnrolment(nodes[0]!, 'list'), { applicants: empty, admitted: 1 });
  t.match((await askEnrolment(nodes[0]!, 'close')).closed, /enrolment was closed/);
});

t.test('the secret admits no machine after the configured time, even after a restart', async (t) => {
  const nodes = await makeNodes(t, { size: 4 });
  await startThree(nodes);
  // Set the limit only now, because it would also lock out a slow one of the first three machines.
  await nodes[0]!.request('settings', { action: 'set', key: 'cluster.enrolment.hours', value: 4 / 3600 });
  await until(
    'the time for enrolment is over',
    async () => (await askEnrolment(nodes[0]!, 'list')).closed !== null,
  );
  // The members must still know after a restart how much time has passed.
  for (const node of nodes.slice(0, 3)) await node.stop('SIGTERM');
  for (const node of nodes) node.start();
  await until('the late machine waits', async () =>
    /for [\d.]+ hours .* that time is over/.test((await nodes[3]!.status()).reason ?? ''),
  );
  t.notOk(await isMember(nodes[3]!));
});

t.test('the secret admits no machine after a removal, until an operator opens enrolment again', async (t) => {
  const nodes = await makeNodes(t, { size: 5 });
  for (const node of nodes.slice(0, 4)) node.start();
  await untilHighlyAvailable(nodes);
  await until('the fourth node is a member', async () => (await nodes[0]!.status()).nodes.length === 4);
  await nodes[0]!.request('node.remove', { node: (await nodes[3]!.info()).id });
  nodes[4]!.start();
  await until('the new machine waits', async () =>
    /a node was removed/i.test((await nodes[4]!.status()).reason ?? ''),
  );
  await askEnrolment(nodes[0]!, 'open');
  await until('the new machine is a member', () => isMember(nodes[4]!));
});
