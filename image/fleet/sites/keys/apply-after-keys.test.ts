import t from 'tap';
import { sealReport } from '../../../../runtime/components/fleet/format/report.ts';
import { parseSiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { healthyReport } from '../../../../runtime/components/fleet/testing/reports.ts';
import { publishConfiguration } from '../publish-configuration.ts';
import { chooseMachine } from '../requests/plan-request.ts';
import { openTeam } from './testing/test-team.ts';

t.setTimeout(300_000);

t.test('after a change of people, apply publishes only for the sites that need it', async (t) => {
  const { owner, hire, cluster, server } = await openTeam(t);
  const apply = async (isDryRun: boolean) => {
    const { changed } = await publishConfiguration(owner.directory, { isDryRun, force: false, warn: t.fail });
    return changed.map(({ site, changes }) => `${site} ${changes}`);
  };
  await hire('ada', 'viewer');
  await apply(false);
  for (const name of ['oslo', 'rome']) await cluster(name).run();
  const before = server.files.get('orders/rome.configuration')!;
  await owner.run('people remove ada');
  t.strictSame(await apply(true), []);

  server.files.set('orders/rome.configuration', before);
  t.strictSame(await apply(true), ['rome ~ readers'], 'a file lacks the new list');
});

t.test('a site that is too old gets no request and no rotation, and holds up no other site', async (t) => {
  const { owner, cluster, server, keyIn } = await openTeam(t);
  for (const name of ['oslo', 'rome']) await cluster(name).run();
  const { signer, readers } = parseSiteKey(keyIn('sites/oslo'))!;
  const machines = healthyReport('oslo').machines.map((one) => ({ ...one, protocol: 2 }));
  const report = healthyReport('oslo', { machines });
  server.files.set('reports/oslo.report', sealReport(report, signer, readers));
  const advice = /oslo: .*Update it to 0\.5\.0/;
  t.throws(() => chooseMachine(report, 'restart', machines[0]!.name), advice);
  for (const words of ['rotate site-key oslo', 'rotate fleet-key', 'keys pin oslo'])
    await t.rejects(owner.run(words), advice);
  t.match(await owner.run('rotate site-key oslo rome'), /rome: The rotation has begun.*oslo: Skipped/s);
  t.equal(await owner.sees(), report.configuration?.revision ?? 0, 'its report can be read');
});
