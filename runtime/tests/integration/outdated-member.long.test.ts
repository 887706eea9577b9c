/** A member returns with a version that is too old to run beside this one. */
import t from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from './testing/test-cluster.ts';

t.setTimeout(600_000);

t.test('a member of 0.4.0 is named with its step, and has no seat until its update', async (t) => {
  const directory = t.testdir({});
  const [tooOld, previous] = (['0.4.0', '0.5.0'] as const).map((version) =>
    unpackReleasedProgram(t, releasedCommits[version], directory),
  );
  if (!tooOld || !previous) return;
  const nodes = await makeNodes(t, { size: 3, api: true });
  const [first, , late] = nodes as [TestNode, TestNode, TestNode];
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const { id } = await late.info();
  const restart = async (program: string) => {
    await late.stop('SIGTERM');
    await until('another node leads', async () => ![id, null].includes((await first.status()).leader));
    late.runBy(program);
    late.start();
  };
  const findProblem = async () =>
    (await first.status()).problems?.find(({ code }) => code === 'MemberOutdated');

  await restart(tooOld);
  t.match(
    JSON.stringify(await until('the member is named', findProblem)),
    /Update it to Trivet 0\.5\.0 first/,
  );
  await until('it is a spare that is online', async () =>
    (await first.status()).nodes.some((node) => node.id === id && node.role === 'spare' && node.online),
  );
  t.match(await trivetAt(first).output(['status']), /^versions: .* before 0\.5\.0/m);
  t.match(await trivetAt(late).output(['status']), /^spares: +\S+ online/m);
  await t.rejects(late.request('of.a.later.version' as 'status'), /too old for this command\. Update it/);

  await restart(previous);
  await untilHighlyAvailable(nodes);
  t.equal(await findProblem(), undefined);
});

t.test('a machine of 0.3.0, which would obey a removed operator, can neither read nor write', async (t) => {
  const program = unpackReleasedProgram(t, releasedCommits['0.3.0'], t.testdir({}));
  if (!program) return;
  const nodes = await makeNodes(t, {
    size: 2,
    expect: 1,
    programOf: (index) => (index ? program : undefined),
  });
  const [first, old] = nodes as [TestNode, TestNode];
  first.start();
  await until('the site takes a write', () => first.put('door', 'sesame'), 120);
  old.start();
  await until(
    'it is named',
    async () => (await first.status()).problems?.some(({ code }) => code === 'MemberOutdated'),
    120,
  );
  await t.rejects(old.get('door'));
  await t.rejects(old.put('door', 'open'));
  t.equal(await first.get('door'), 'sesame');
});
