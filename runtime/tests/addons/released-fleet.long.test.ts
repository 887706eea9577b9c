/** A fleet's directory, policy and site of version 0.3.0 meet today's commands. The site updates twice. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempDisposableSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { gunzipSync } from 'node:zlib';
import t from 'tap';
import { checkout } from '../../../image/base/checkout.ts';
import { deskIn, manifestOf } from '../../../image/fleet/sites/testing/desk.ts';
import { startMinio, withMinio } from '../../../image/fleet/sites/testing/minio.ts';
import { writeImage } from '../../../image/local/up/testing/image-site.ts';
import { unpackReleasedProgram } from '../integration/testing/released.ts';
import { makeNodes, type TestNode } from '../integration/testing/test-cluster.ts';

const [timeout, release] = [1_200_000, '4475c1f'];
t.setTimeout(timeout);
const archive = spawnSync('git', ['archive', release], { cwd: checkout, maxBuffer: 2 ** 28 });
const skip = withMinio.skip || (archive.status !== 0 && 'needs the history of the repository');
/** It names an image, but needs no container. */
const till = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: till }
spec:
  replicas: 0
  selector: { matchLabels: { app: till } }
  template: { metadata: { labels: { app: till } }, spec: { containers: [{ name: till, image: "till:1" }] } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: rules, labels: { trivet/release-rules: "true" } }
data: { rules: "stableSeconds: 3" }
`;

t.test('a fleet of 0.3.0', { skip, timeout }, async (t) => {
  using source = mkdtempDisposableSync(`${tmpdir()}/released-`);
  using work = mkdtempDisposableSync(`${tmpdir()}/fleet-`);
  const program = unpackReleasedProgram(t, release, work.path);
  const previous = unpackReleasedProgram(t, 'a579bec', work.path);
  if (program === null || previous === null) return;
  execFileSync('tar', ['-xC', source.path], { input: archive.stdout });
  for (const name of ['node_modules', 'runtime/kubernetes/api/schemas/generated'])
    symlinkSync(`${checkout}/${name}`, `${source.path}/${name}`);
  const minio = await startMinio(t);
  const environment = { NODE_COMPILE_CACHE: `${work.path}/compiled` };
  const old = deskIn(work.path, { environment, source: source.path }).trivet;
  const { trivet, write, read, at, keyIn, untilReport } = deskIn(work.path, { environment });
  const untilApplied = () => {
    const { revision } = JSON.parse(read('fleet/fleet.json')).sites[0].published;
    return untilReport(
      'oslo',
      ({ configuration }) => configuration?.isApplied && configuration.revision === revision,
    );
  };

  t.match(await old(`fleet create ${minio.address}`), /^0 /);
  write({
    'sites.csv': 'site,machines,label region\noslo,1,north\n',
    'fleet/all/settings.yaml': 'addons: { fleet: { intervalSeconds: 10 } }',
    'fleet/all/menu.yaml': manifestOf('ConfigMap', 'menu', 'bread'),
    'fleet/labels/region=north/till.yaml': manifestOf('Secret', 'till', 'sesame'),
  });
  t.match(await old('factory batch site.yaml --sites sites.csv --out batch'), /^0 /);
  await minio.register(at('batch'));
  t.match(await old('fleet apply'), /^0 /);
  const boot = read(`batch/oslo/bundles/${readdirSync(at('batch/oslo/bundles'))[0]}/trivet.yaml`);
  const options = { size: 1, api: true, more: { node: { containers: 'off' } } } as const;
  const [node] = (await makeNodes(t, { ...options, bootOf: () => boot, programOf: () => program })) as [
    TestNode,
  ];
  node.start();
  t.has((await untilApplied()).machines, [{ version: '0.3.0' }]);
  const readSecret = () => node.get('/registry/secrets/default/till');

  const secret = await readSecret();
  const updateTo = async (next: string | undefined, hasArrived: Parameters<typeof untilReport>[1]) => {
    await node.stop('SIGTERM');
    node.runBy(next);
    node.start();
    await untilReport('oslo', hasArrived);
  };

  await t.test('today’s commands list the site, and name the step', { timeout }, async (t) => {
    t.match(await trivet('fleet status'), /oslo.*Update it to 0\.5\.0/s);
    t.match(await trivet('fleet apply'), /^0 No site has changes/);
    write({ 'fleet/all/sign.yaml': manifestOf('ConfigMap', 'sign', 'open') });
    for (const words of ['apply', 'get oslo pods', 'rotate site-key oslo', 'rotate fleet-key'])
      t.match(await trivet(`fleet ${words}`), /^1 .*oslo: .*Update it to 0\.5\.0/s, words);
  });

  await t.test('they work with the previous release', { timeout }, async (t) => {
    await updateTo(previous, ({ machines }) => machines[0]?.version === '0.5.0');
    write({
      'fleet/sites/oslo/values.yaml': 'dish: herring',
      'fleet/sites/oslo/menu.yaml': `{ apiVersion: v1, kind: ConfigMap, metadata: { name: menu, annotations: { trivet/patch: merge } }, data: { value: "\${values.dish}" } }`,
    });
    t.match(await trivet('fleet apply --canary oslo --waves 100 --soak 0'), /^0 .*for 1 of 1/s);
    await untilApplied();
    t.match(await node.get('/registry/configmaps/default/menu'), /herring/);
    t.match(await trivet('fleet apply'), /^0 .*(wave 2 of 2|is done)/);
    t.match(await trivet('fleet request oslo support-bundle --wait'), /^0 /);
    t.match(await trivet('fleet bundle oslo --out bundle.tgz'), /^0 /);
    t.match(gunzipSync(readFileSync(at('bundle.tgz'))).toString(), /"clusterName": "oslo"/);
  });

  await t.test('the updated site keeps its objects, and takes all commands', { timeout }, async (t) => {
    await updateTo(undefined, ({ protocol }) => protocol === 2);
    await untilApplied();
    writeImage(at('till'), 'till');
    write({ 'fleet/all/till.yaml': till });
    t.match(await trivet('fleet image add till --name till:1'), /^0 /);
    t.match(await trivet('fleet get oslo cm menu -o yaml'), /^0 .*value: herring/s);
    t.match(
      await trivet('fleet request oslo rollback --wait'),
      /^1 .*trivet fleet request oslo rollback fleet/s,
    );
    for (const words of ['keys sync', 'rotate fleet-key', 'rotate site-key --all', 'apply'])
      t.match(await trivet(`fleet ${words}`), /^0 /, words);
    await untilReport('oslo', ({ problems }) => problems.some(({ code }) => code === 'FleetImageMissing'));
    t.match(await trivet('fleet show oslo'), /trivet fleet policies/, 'the old policy allows no images');
    t.match(await trivet('fleet policies --out policies'), /^0 /);
    await minio.mc(
      `admin policy create s3 site-${keyIn('batch/oslo').credential.id} ${at('policies/oslo/policy.json')}`,
    );
    await untilApplied();
    t.match(await trivet('fleet keys sync'), /^0 oslo: The rotation is finished/);
    t.match(await trivet('fleet status'), /^0 .*1 healthy/);
    t.ok(secret);
    t.equal(await readSecret(), secret);
  });
});
