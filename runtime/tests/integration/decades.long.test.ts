/**
 * A site from version 0.3.0 lives until 2100. Three agents run as processes, without pods. Their clocks are
 * stepped while they run, and while some or all of them are off. This machine's clock stays as it is.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { releasedCommits } from '../../../image/dev/released-versions.ts';
import type { AuthorityAnswer, TokensAnswer } from '../../admin/protocol.ts';
import { objectOf } from '../../components/ingress/testing/objects.ts';
import { trivetAt } from '../../testing/commands.ts';
import { until } from '../../testing/until.ts';
import { AgingChecks } from './testing/aging-checks.ts';
import { foundSite } from './testing/aging-site.ts';
import { apiUser } from './testing/api-user.ts';
import { makePerson, trivet } from './testing/person.ts';
import { previousCommit, unpackReleasedProgram } from './testing/released.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

t.test('a site lives for decades', { timeout }, async (t) => {
  const directory = t.testdir({});
  const founder = unpackReleasedProgram(t, releasedCommits['0.3.0'], directory);
  const previous = unpackReleasedProgram(t, previousCommit, directory);
  if (founder === null || previous === null) return;
  const site = await foundSite(t, founder, previous);
  const { calendar, nodes, operate, newKubeconfig, original, write } = site;
  const [first, second, third] = nodes as [TestNode, TestNode, TestNode];
  const checks = new AgingChecks(site);
  const thisYear = new Date().getUTCFullYear();
  /** Noon is hours away from the times of the CronJob and of the backups. */
  const passUntil = (year: number, day = '06-15') => calendar.passUntil(`${year}-${day}T12:00Z`);
  const step = (name: string, body: (t: Test) => Promise<void>) =>
    t.passing() && t.test(name, { timeout }, body);
  const joinToken = async () =>
    ((await first.request('token', { action: 'create', role: 'spare' })) as TokensAnswer).created!.token;
  let keys = 0;

  await step('everything works a year or two after the update', async (t) => {
    passUntil(thisYear + 2, '01-15');
    await checks.services(t);
    await checks.status(t);
    keys = await checks.countKeys();
  });

  await step('events, operators and users expire while the site runs', async (t) => {
    const { kubectl } = original;
    const event = objectOf('v1', 'Event', 'bell', { involvedObject: { namespace: 'default' } });
    await kubectl.output(`create --validate=false -f ${write('event', JSON.stringify(event))}`);
    const guest = makePerson(t, 'guest');
    await operate(`operators add guest ${guest.keys}/operator.pub --role read --ttl 30d`);
    await newKubeconfig('colleague', '--user grace --role view --ttl 30d');
    const colleague = apiUser(readFileSync(path.join(site.home, 'colleague'), 'utf8'));
    await until('the colleague may read', async () => (await colleague.code(first, '/api/v1/pods')) === 200);
    calendar.pass(45);
    await checks.services(t);
    t.equal(await colleague.code(first, '/api/v1/pods'), 401);
    t.match(await trivet(guest.home, 'status', '--server', first.address), { code: 1, err: /no operator/ });
    await until('the event is gone', async () => {
      if (/NotFound/.test((await kubectl.run('get event bell')).err)) return true;
      // A step can cause an election, and a new leader starts the event's hour again.
      calendar.pass(2 / 24);
      return await sleep(10_000, false);
    });
  });

  await step('a machine returns after three years', async (t) => {
    await third.stop('SIGKILL');
    passUntil(thisYear + 5);
    await checks.services(t);
    third.start();
    await checks.status(t);
  });

  await step(
    'one machine runs alone for two years, and the return of a second one restores the quorum',
    async (t) => {
      await Promise.all([second.stop('SIGKILL'), third.stop('SIGKILL')]);
      passUntil(thisYear + 7);
      second.start();
      await checks.services(t);
      third.start();
      await checks.status(t);
    },
  );

  await step('the whole site is off for five years, and starts after 2038', async (t) => {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
    passUntil(thisYear + 12);
    for (const node of nodes) node.start();
    await checks.services(t);
    await checks.status(t);
  });

  await step('the status announces the end of the released CA a year ahead', async (t) => {
    passUntil(2054, '02-01');
    await checks.services(t);
    await checks.status(t, [/CA is valid only until 2055-01-01.*trivet ca rotate/]);
  });

  await step('an operator who comes too late follows the status, and the site works again', async (t) => {
    passUntil(2056);
    // Further warnings follow from these two, because nodes cannot call each other's API either.
    await until(
      'the status names both CAs',
      async () => {
        const { out } = await site.trivet.run(['status', '--server', first.address]);
        return (/ca\s+rotate/.test(out) && out.includes('trivet-site-ca')) || (await sleep(1000, false));
      },
      150,
    );
    await operate('ca rotate --overlap 0');
    await until('the CA of the site is deleted', async () => {
      const { kubectl } = await newKubeconfig('today');
      return await kubectl.output('-n kube-system delete secret trivet-site-ca');
    });
    await until(
      'the new CA has taken over',
      async () => ((await first.request('ca', { action: 'status' })) as AuthorityAnswer).waitingFor === null,
    );
    calendar.pass(1);
    await checks.services(t);
  });

  await step('in 2100, a new machine joins, and the datastore has not grown', async (t) => {
    const expired = await joinToken();
    passUntil(2100);
    await checks.services(t);
    const { kubectl } = await newKubeconfig('today');
    await checks.status(t);
    const { data } = JSON.parse(
      await kubectl.output('-n kube-system get configmap extension-apiserver-authentication -o json'),
    );
    for (const key of ['client-ca-file', 'requestheader-client-ca-file'])
      t.ok(new X509Certificate(data[key]).validToDate.getTime() > calendar.now(), `${key} is valid`);
    const count = await checks.countKeys();
    t.ok(count <= keys + 10, `the datastore had ${keys} keys, and has ${count}`);
    t.match(await operate('backups check'), /intact/);

    const [blank] = (await makeNodes(t, {
      size: 1,
      environment: calendar.environment,
      bootOf: () => '# nothing is said here\n',
    })) as [TestNode];
    blank.start();
    await until('the machine waits', async () => (await blank.status()).self.state === 'waiting');
    const join = (token: string) => trivetAt(blank).run(['join', first.address, '--token', token]);
    t.match(await join(expired), { code: 1, err: /token/ });
    t.match(await join(await joinToken()), { code: 0 });
    await until('the new machine writes', () => blank.put('soup', 'tomato'));
  });
});
