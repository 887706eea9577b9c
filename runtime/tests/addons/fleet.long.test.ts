/** Runs a site from a factory's bundles as three processes, whose clocks are in 1970. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { manifestOf, openDesk } from '../../../image/fleet/sites/testing/desk.ts';
import { servePuts } from '../../components/bucket/testing/put-server.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode, untilHighlyAvailable } from '../integration/testing/test-cluster.ts';

const timeout = 900_000;
t.setTimeout(timeout);

t.test('a site of a fleet', { timeout }, async (t) => {
  const server = await servePuts(t);
  const { trivet, write, read, at, keyIn, untilReport } = await openDesk(t.testdir(), `s3:${server.address}`);
  write({
    'sites.csv': 'site,label region\noslo,north\n',
    'fleet/all/settings.yaml':
      'addons: { fleet: { intervalSeconds: 5 } }\ncluster: { evictAfterSeconds: 41 }',
    'fleet/labels/region=north/settings.yaml':
      'addons: { certificates: { days: 9 } }\nupdates: { strict: true }',
    'fleet/labels/region=north/till.yaml': manifestOf('Secret', 'till', 'sesame'),
  });
  t.match(await trivet('factory batch site.yaml --sites sites.csv --out batch'), /^0 /);
  const apply = async (words = '') => {
    const printed = await trivet(`fleet apply${words}`);
    t.match(printed, /^0 /);
    return Number(/revision (\d+)/.exec(printed)?.[1]);
  };
  const untilApplied = (revision: number) =>
    untilReport(
      'oslo',
      ({ configuration }) => configuration?.revision === revision && configuration.isApplied,
    );
  const firstRevision = await apply();
  const firstFile = server.files.get('orders/oslo.configuration')!;
  const bundles = readdirSync(at('batch/oslo/bundles')).map((id) =>
    read(`batch/oslo/bundles/${id}/trivet.yaml`),
  );
  const shift = 400 * 3_600_000 - Date.now();
  const nodes = await makeNodes(t, {
    size: 3,
    api: true,
    bootOf: (index) => bundles.find((text) => text.includes(`oslo-${index + 1}`))!,
    clockShiftOf: () => shift,
  });
  const [first] = nodes as [TestNode];
  // The first machine is like a later replacement: it gets the key and the addon from the cluster.
  writeFileSync(
    first.bootFile,
    readFileSync(first.bootFile, 'utf8')
      .replace(/ +siteKey:.*\n/, '')
      .replace(/^addons:.*/ms, ''),
  );
  for (const node of nodes) node.start();
  await untilHighlyAvailable(nodes);
  const local = (words: string) => trivet(`${words} --socket ${first.socket}`);
  const settings = async () => JSON.stringify(await first.request('settings', { action: 'list' }));
  const hasSecret = async () =>
    JSON.stringify(
      await first.request('kv.get', { key: '/registry/secrets/default/', prefix: true }),
    ).includes('/till');
  const untilProblem = (pattern: RegExp) =>
    untilReport('oslo', ({ problems }) => pattern.test(JSON.stringify(problems)));
  const step = (name: string, body: (t: Test) => Promise<void>) =>
    t.passing() && t.test(name, { timeout }, body);

  await step('it applies the published folders, and reports with the right time', async (t) => {
    await untilApplied(firstRevision);
    const report = await untilReport(
      'oslo',
      ({ machines }) => machines.filter(({ disk }) => disk).length === 3,
    );
    t.has(report, { labels: { region: 'north' }, hasQuorum: true, twin: null });
    t.ok(Math.abs(report.time - Date.now()) < 600_000);
    t.match(report.problems[0]?.title, /clock is \d+ days behind/, 'and there is no other problem');
    t.match(await settings(), /"days":9/);
    t.ok(await hasSecret());
  });

  await step('it removes what is no longer published, and keeps the site’s own settings', async (t) => {
    await local('config set updates.drainMinutes 7');
    await local('config set cluster.evictAfterSeconds 99');
    rmSync(at('fleet/labels'), { recursive: true });
    await untilApplied(await apply(' --force'));
    t.notMatch(await settings(), /certificates|strict/);
    t.match(await settings(), /evictAfterSeconds","value":41.*drainMinutes","value":7/);
    t.notOk(await hasSecret());
  });

  await step('it refuses older and damaged configurations, and an ended release of Kubernetes', async (t) => {
    server.files.set('orders/oslo.configuration', firstFile);
    await untilProblem(/is older than/);
    server.files.set('orders/oslo.configuration', firstFile.subarray(1));
    await untilProblem(/cannot be trusted/);
    t.notOk(await hasSecret());
    write({ 'fleet/sites/oslo/settings.yaml': 'api: { version: 1.32 }\nupdates: { strict: true }' });
    t.match(await trivet('fleet apply'), /^[^0].*remove api.version/s);
    write({ 'fleet/sites/oslo/settings.yaml': 'updates: { strict: true }' });
    await untilApplied(await apply());
    t.match(await settings(), /strict/);
    rmSync(at('fleet/sites'), { recursive: true });
    await untilApplied(await apply());
  });

  await step('it warns while the bucket is down, and then goes on', async (t) => {
    server.refuse = () => 503;
    t.ok(await until('a warning', async () => /cannot send its report.*503/.test(await local('addons'))));
    server.files.delete('reports/oslo.report');
    server.refuse = () => null;
    await untilReport('oslo', ({ problems }) => !JSON.stringify(problems).includes('503'));
  });

  await step('another machine reports when the reporting one is lost', async (t) => {
    const { reporter } = await untilReport('oslo', Boolean);
    await nodes[Number(reporter.at(-1)) - 1]!.stop('SIGKILL');
    t.has(await untilProblem(new RegExp(`${reporter} is offline`)), { hasQuorum: true, twin: null });
  });

  await step('a machine that returns alone reports, and answers a request', async (t) => {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
    first.start();
    t.match(await untilProblem(/oslo-1 reaches no quorum/), {
      hasQuorum: false,
      configuration: { isApplied: true },
    });
    t.match(await trivet('fleet request oslo support-bundle'), /^0 .*asks oslo-1/);
    await untilReport('oslo', ({ request }) => request?.state === 'done');
    t.match(await trivet('fleet bundle oslo --out bundle.tgz'), /^0 /);
    t.match(gunzipSync(readFileSync(at('bundle.tgz'))).toString(), /"clusterName": "oslo"/);
    t.match(first.output, /ada \(fleet request \d+\)/);
  });

  await step('a restored site keeps its name, and repeats no request', async (t) => {
    for (const node of nodes.slice(1)) node.start();
    const before = await untilReport('oslo', ({ isHighlyAvailable }) => isHighlyAvailable);
    const { text, credential } = keyIn('batch/oslo');
    const shown =
      JSON.stringify(await nodes[1]!.request('config.show')) +
      nodes.map(({ output, bootFile }) => output + readFileSync(bootFile, 'utf8')).join();
    for (const secret of [text, credential.secret, 'sesame']) t.notOk(shown.includes(secret));
    t.match(await local('backup site.backup'), /^0 /);
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
    rmSync(first.dataDirectory, { recursive: true });
    writeFileSync(first.bootFile, bundles[0]!);
    first.start();
    await until('the blank machine answers', () => first.status());
    t.match(await local('restore site.backup --confirm oslo'), /^0 /);
    await until('the agent has ended', () => !first.running);
    first.start();
    const after = await untilReport(
      'oslo',
      ({ clusterId, hasQuorum }) => hasQuorum && clusterId !== before.clusterId,
    );
    t.has(after, { twin: null, configuration: before.configuration });
    t.equal(server.requests.filter((line) => line === 'PUT bundles/oslo.bundle 201').length, 1);
  });
});
