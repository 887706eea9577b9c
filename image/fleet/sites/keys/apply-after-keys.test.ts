import t from 'tap';
import { sealReport } from '../../../../runtime/components/fleet/format/report.ts';
import { parseSiteKey } from '../../../../runtime/components/fleet/format/site-key.ts';
import { healthyReport } from '../../../../runtime/components/fleet/testing/reports.ts';
import { publishConfiguration } from '../publish-configuration.ts';
import { openTeam } from './testing/test-team.ts';

t.setTimeout(300_000);

t.test('after a change of people, apply publishes only for the sites that need it', async (t) => {
  const { owner, hire, cluster, server, keyIn } = await openTeam(t);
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

  const { signer, readers } = parseSiteKey(keyIn('sites/oslo'))!;
  server.files.set(
    'reports/oslo.report',
    sealReport(healthyReport('oslo', { keys: undefined }), signer, readers),
  );
  t.strictSame(await apply(true), ['oslo ~ readers'], 'a site has rolled back to 0.3.0');
  server.files.set('orders/rome.configuration', before);
  t.strictSame(await apply(true), ['oslo ~ readers', 'rome ~ readers'], 'a file lacks the new list');
});
