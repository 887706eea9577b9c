/** Runs `trivet fleet status`, `show` and `rollout` like a user. */
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { runCommand } from '../../runtime/cli/words/add-commands.ts';
import { servePuts } from '../../runtime/components/bucket/testing/put-server.ts';
import { readSource } from '../fleet/testing/read-source.ts';
import { SimulatedFleet } from '../fleet/testing/simulated-fleet.ts';
import { Workshop } from '../fleet/testing/workshop.ts';
import { fleetCommand } from './fleet-commands.ts';

t.setTimeout(600_000);

t.test('status and show filter sites, and print reports as text', { timeout: 300_000 }, async (t) => {
  const directory = t.testdir();
  const fleet = new SimulatedFleet(directory, (await servePuts(t)).address, 6);
  const title = '<b>\x1b[2J\n\x9b\u202eend';
  const machines = fleet.sites[0]!.report().machines.map((one) => ({ ...one, version: '1.10' }));
  const problems = [{ kind: '', severity: 'critical' as const, title, advice: '' }];
  await fleet.report(
    (number) => ({ 1: { machines, problems }, 5: { time: Date.now() - 7_200_000 } })[number],
  );
  const status = await fleet.run('status --label region=north --html fleet.html');
  t.match(
    status.out,
    /^3 sites: 1 critical, 1 silent, 1 healthy\nVersions: 1.10 \(1 site\), 1.0 \(2 sites\)\n/,
  );
  t.match(status.out, /PROBLEM\nshop-1 +critical.*3\/3 +<b> \[2J {3}end\nshop-5 +silent +2\sh\sago.*\n$/);
  t.match(readFileSync(path.join(directory, 'fleet.html'), 'utf8'), /&#60;b&#62; \[2J/);
  t.equal(statSync(path.join(directory, 'fleet.html')).mode & 0o077, 0);
  const json = (await fleet.run('status --runs 1.10 --json')).out;
  t.strictSame(
    JSON.parse(json).sites.map((site: { reasons: string[] }) => site.reasons),
    [[title]],
  );
  t.match(json, /^[\n -~]+$/);
  t.match(
    (await fleet.run('show shop-1')).out,
    /Problems +<b> \[2J {3}end\n.*node-3: online, voter, kitchen 1.10, 22 GiB of 30 GiB free/s,
  );
  t.match((await fleet.run('close --label region=north --until 2999-04-01')).out, /^Closed 3 sites/);
  t.match((await fleet.run('status --state closed')).out, /^1 site: .*shop-5 +closed.*until 2999-04-01/s);
  await fleet.run('open shop-5');
  t.equal(readFileSync(path.join(fleet.directory, 'fleet.json'), 'utf8').match(/closed/g)?.length, 2);
});

t.test(
  'a job with only the index key and the reports key runs a rollout',
  { timeout: 300_000 },
  async (t) => {
    const [w, server] = [new Workshop(t), await servePuts(t)];
    const fleet = new SimulatedFleet(w.at('.'), server.address, 20);
    await w.publish([await w.build('1.1')], { share: 0 });
    for (const name of readdirSync(w.keys))
      if (!['index.key', 'root'].includes(name)) rmSync(path.join(w.keys, name), { recursive: true });
    const job = (more = '') => fleet.run(`rollout 1.1 --waves 50%,100 --canary shop-3 --soak 0${more}`);
    const update = async () => {
      const index = await readSource(w.source);
      for (const site of fleet.sites) site.update(index);
      await fleet.report();
      return index;
    };
    const first = await update();
    t.match((await job(' --dry-run')).out, /wave 1 of 3.*Pending: shop-3\n.*would change/s);
    t.strictSame(await update(), first);
    await job();
    await update();
    const both = (await Promise.all([job(' --json'), job(' --json')])).map(({ out }) => JSON.parse(out));
    t.strictSame(
      both.map(({ wave, changed }) => `${wave} ${changed}`).sort(),
      ['2 false', '2 true'],
      'two jobs at once take one step',
    );
    for (const site of fleet.sites) site.fallsBack = true;
    await update();
    t.match(await job(), { code: 0, out: /paused.*Rolled back: shop-.*upload it/s });
    t.match(await job(), { code: 1, out: /paused.*unchanged/s });
    const paused = await update();
    t.match(
      (await fleet.run('status')).out,
      /Version 1.1 \(stable\) is paused in wave 2 of 3, and runs at 1 of 20/,
    );
    server.refuse = () => 403;
    t.match(await job(' --resume'), { code: 1, err: /No report can be read/ });
    t.strictSame(await readSource(w.source), paused);
    t.has(await job(' --pause'), { code: 0, err: '' });
  },
);

t.test('a wrong command line is refused before anything is read', async (t) => {
  for (const [words, options, message] of [
    ['state', {}, /no operation "state"/],
    ['show', {}, /needs SITE/],
    ['status 1.3', { version: true }, /--runs/],
    ['status x', {}, /too many arguments/],
    ['status', { maxFailed: '1' }, /does not take --max-failed/],
    ['status', { label: 'north' }, /KEY=VALUE/],
    ['status', { label: ['a=b', 'a=c'] }, /one key twice/],
    ['status', { html: 'fleet.json' }, /must end in .html/],
    ['status', { state: 'down' }, /one of critical/],
    ['close', {}, /Name the sites/],
    ['close a', { until: '2999-02-30' }, /YYYY-MM-DD/],
    ['rollout 1', { waves: '10,5' }, /rising/],
    ['rollout 1', { waves: '1,,200' }, /not a percentage/],
    ['rollout 1', { soak: '1h' }, /whole number/],
    ['rollout 1', { pause: true, resume: true }, /--resume cannot be combined with --pause/],
  ] as const) {
    await t.rejects(async () => await runCommand(fleetCommand, words.split(' '), options), {
      message,
      exitCode: 2,
    });
  }
});
