import { randomBytes } from 'node:crypto';
import t, { type Test } from 'tap';
import { openReport, type Report } from '../format/report.ts';
import { openSite } from '../testing/open-site.ts';
import { healthyReport } from '../testing/reports.ts';
import { Reporter } from './reporter.ts';

const path = 'reports/oslo.report';
const { machines } = healthyReport('oslo');
const oneLost = { machines: machines.map((one) => ({ ...one, isOnline: one.name !== 'node-3' })) };

async function stage(t: Test) {
  const { server, site, clock, advanceMinutes } = await openSite(t);
  return {
    server,
    site,
    clock,
    stored: () => openReport(server.files.get(path)!, site.key, site.key.reader),
    puts: () => server.requests.filter((line) => line.startsWith('PUT')).length,
    /** The result offers a state after some minutes. */
    machine: (own: Partial<Report> = {}) => {
      const reporter = new Reporter(clock, () => 900);
      return (minutes: number, fields: Partial<Report> = {}) => {
        advanceMinutes(minutes);
        return reporter.offer(site, healthyReport('oslo', { time: 0, ...own, ...fields }), []);
      };
    },
  };
}

t.test('Reporter sends at each interval, and soon after a change', async (t) => {
  const { machine, puts } = await stage(t);
  const after = machine();
  await after(0);
  await after(12, { machines: machines.map((one) => ({ ...one, disk: { sizeBytes: 9, freeBytes: 8 } })) });
  t.equal(puts(), 1);
  await after(3);
  await after(0.2, oneLost);
  t.equal(puts(), 2);
  await after(0.4, oneLost);
  t.equal(puts(), 3);
});

t.test('Reporter backs off while the bucket is down for a month, and queues nothing', async (t) => {
  const { machine, puts, server, stored, clock } = await stage(t);
  const after = machine();
  server.refuse = () => 503;
  for (let minute = 0; minute < 120; minute += 1) await after(1);
  t.ok(puts() < 20);
  for (let day = 0; day < 30; day += 1) await after(1_440);
  const before = puts();
  server.refuse = (method) => (method === 'GET' ? 405 : null);
  await after(15);
  t.equal(stored().time, clock.wallNow(), 'also to a server that allows only PUT');
  await after(1);
  t.equal(puts(), before + 1);
});

t.test('Reporter tells a twin from a restore, and from a replayed report', async (t) => {
  const { machine, stored, server } = await stage(t);
  const [original, restored] = [machine({ clusterId: 'a' }), machine({ clusterId: 'b' })];
  await original(0);
  const old = server.files.get(path)!;
  await restored(5);
  server.files.set(path, old);
  await restored(15);
  t.has(stored(), { clusterId: 'b', twin: null });
  await original(1);
  t.equal(stored().twin, 'b');
  await restored(15);
  t.has(stored(), { twin: 'a', problems: [{ kind: 'TwinSite', severity: 'critical' }] });
  await restored(46);
  t.equal(stored().twin, null);
});

t.test('the blank machines of a replacement are no twin while they follow the restored one', async (t) => {
  const { machine, stored } = await stage(t);
  const problemsOf = (code: string): Partial<Report> => ({
    problems: [{ kind: 'StatusWarning', code, severity: 'critical', title: '', advice: '' }],
  });
  const [blank, restored] = [machine({ clusterId: 'a' }), machine({ clusterId: 'b' })];
  await blank(0, problemsOf('RestoringSite'));
  await restored(1);
  for (const [fields, twin] of [
    [problemsOf('RestoringSite'), null],
    [{ hasQuorum: false }, null],
    [problemsOf('AwaitsRestore'), 'a'],
  ] as const) {
    await blank(16, fields);
    await restored(1);
    t.has(stored(), { clusterId: 'b', twin });
  }
});

t.test('Reporter lets an isolated machine report only if no majority does', async (t) => {
  const { machine, stored } = await stage(t);
  const [majority, alone] = [machine(), machine({ reporter: 'node-3', hasQuorum: false })];
  await majority(0, oneLost);
  await alone(1);
  t.ok(stored().hasQuorum);
  await alone(30);
  t.notOk(stored().hasQuorum);
});

t.test('Reporter keeps a report small, and free of secrets', async (t) => {
  const { machine, stored, site } = await stage(t);
  const titles = [
    `Wrong: ${site.key.text}`,
    'Not applied from the fleet’s manifests: Secret default/till: Invalid value: "sesame"',
    ...Array.from({ length: 998 }, () => randomBytes(2_000).toString('base64')),
  ];
  await machine()(0, {
    problems: titles.map((title) => ({ kind: '', severity: 'warning', title, advice: title })),
  });
  t.match(JSON.stringify(stored()), /^(?!.*(sesame|s1\.)).*Secret default\/till.*960 more problems/);
});
