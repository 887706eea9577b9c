/**
 * Runs one Compose project on a local node: from the recipe, and then through a fleet. It needs MinIO and
 * Buildah on the PATH.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the variables of Compose files
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import { isInstalled } from '../../../image/base/process/is-installed.ts';
import { openImages } from '../../../image/builder/containers/testing/own-images.ts';
import { debianFiles } from '../../../image/builder/packages/testing/debian-programs.ts';
import { addSites } from '../../../image/fleet/sites/add-sites.ts';
import { readSites } from '../../../image/fleet/sites/read-sites.ts';
import { deskIn } from '../../../image/fleet/sites/testing/desk.ts';
import { startMinio, withMinio } from '../../../image/fleet/sites/testing/minio.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import { bundledTrivet, operatorWords } from '../../../image/local/up/testing/local-commands.ts';
import { upCluster, withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { until } from '../../testing/until.ts';

const timeout = 1_500_000;
t.setTimeout(timeout);
const skip =
  withNodes.skip || withMinio.skip || (!isInstalled('buildah', process.env.PATH) && 'needs buildah');

/** `web` sends the password of its URL to `db`, which accepts only its own. */
const compose = `services:
  db:
    image: \${DB_IMAGE}
    environment: { PASSWORD: "\${DB_PASSWORD}" }
    command: [/bin/busybox, sh, -c, 'echo "/:shop:$$PASSWORD" >/users; echo sold >/index.html; exec /bin/busybox httpd -f -c /users']
  migrate:
    build: ./web
    command: [/bin/sh, -c, 'wget -qO- "$$DATABASE_URL"']
    environment: &url { DATABASE_URL: "http://shop:\${DB_PASSWORD}@db/" }
    depends_on: [db]
  web:
    build: ./web
    environment: { <<: *url, SHOP_NAME: "\${SHOP_NAME}" }
    depends_on: { migrate: { condition: service_completed_successfully } }
`;
const dockerfile = `FROM scratch
COPY busybox /bin/
RUN ["/bin/busybox", "--install", "-s", "/bin"]
COPY main.sh /app/
CMD ["/bin/sh", "/app/main.sh"]
`;
const program = (edition: string) => `trap exit TERM
until rows=$(wget -qO- "$DATABASE_URL"); do sleep 1; done
printf '%s\\n' "${edition}|$SHOP_NAME|$DATABASE_URL|$rows"
sleep 9999 & wait`;
const fields = (
  image: string,
  namespace: string,
) => `architecture: ${process.arch === 'x64' ? 'x86_64' : 'arm64'}
compose:
  files: ${namespace === 'default' ? '' : '../../'}compose.yaml
  namespace: ${namespace}
  variables:
    DB_IMAGE: ${image}
    DB_PASSWORD: { secret: db/password }
    SHOP_NAME: \${values.sign}
secrets: [{ name: db, namespace: ${namespace}, key: password, generate: password }]
`;
const sign = `Kårí's "Kiosk" $HOME $(DATABASE_URL) \${site.name}`;

t.test('one Compose project works in a recipe and in a fleet', { skip, timeout }, async (t) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'trivet-ship-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const registry = await openImages(t);
  const busybox = readFileSync(path.join(await debianFiles('busybox-static'), 'usr/bin/busybox'));
  const architecture = process.arch === 'x64' ? 'amd64' : 'arm64';
  const database = registry.push('17', [{ name: 'bin/busybox', content: busybox }], { architecture });
  const { at, write } = deskIn(folder, {});
  registry.write({
    'storage.conf': `[storage]\ndriver = "vfs"\ngraphroot = "${registry.at('storage')}"\nrunroot = "${registry.at('run')}"\n`,
  });
  // Docker gets no daemon, so that Buildah builds. Its images stay in the test's folder.
  Object.assign(process.env, {
    DOCKER_HOST: `unix://${at('no-daemon')}`,
    CONTAINERS_STORAGE_CONF: registry.at('storage.conf'),
    BUILDAH_ISOLATION: 'chroot',
  });
  write({
    'compose.yaml': compose,
    'web/Dockerfile': dockerfile,
    'web/busybox': busybox,
    'web/main.sh': program('first'),
    'shop.yaml': `name: shop\ntarget: generic\nversion: "1.4"\n${fields(database, 'default')}`,
  });
  chmodSync(at('web/busybox'), 0o755);
  const cluster = await upCluster(t, 1, 'test', at('shop.yaml'));
  const { kubectl, network, paths } = cluster;
  const local = bundledTrivet(paths.system).with({ suffix: operatorWords(cluster) });
  const pageOf = (namespace: string, start: string) =>
    until(
      `web in ${namespace} prints ${start}`,
      async () => {
        const line = (await kubectl(['logs', '-n', namespace, 'deploy/web', '-c', 'web']))
          .split('\n')
          .at(-1)!;
        return line.startsWith(start) ? line : Promise.reject(line + (await kubectl(['get', 'pods', '-A'])));
      },
      300,
      /./,
    );
  t.ok(
    await until(
      'the status names the value',
      async () => /site has no values\.sign/.test((await local.run('status')).out),
      300,
    ),
  );

  const { pid } = network.host;
  const prefix = ['nsenter', '--target', String(pid), '--net'];
  const minio = await startMinio(t, '', '', { address: addresses.switch, pid });
  const desk = deskIn(folder, { prefix });
  const trivet = async (words: string): Promise<string> => {
    const printed = await desk.trivet(words);
    if (!printed.startsWith('0 ')) throw new Error(`trivet ${words}: ${printed}`);
    return printed.slice(2);
  };
  const setSign = (text: string) => {
    write({ 'sites.csv': `site,value sign\noslo,"${text.replaceAll('"', '""')}"\n` });
    return trivet('fleet import sites.csv');
  };
  await trivet(`fleet create ${minio.address}`);
  await trivet('fleet add oslo');
  await minio.register(at('site-oslo'));
  await setSign('Luca');
  write({
    'fleet/all/settings.yaml': 'addons: { fleet: { intervalSeconds: 5 } }',
    'fleet/all/application.yaml': 'recipeValues: [values.sign]',
  });
  await trivet('fleet apply');
  await kubectl(['apply', '--validate=false', '-f', at('site-oslo/oslo/site-key.yaml')]);
  await local.output('enable fleet');
  const ofRecipe = await pageOf('default', 'first|');
  const password = /^\w{32}/.exec(await trivet('fleet secret oslo db/password'))?.[0];
  t.equal(ofRecipe, `first|Luca|http://shop:${password}@db/|sold`, 'the project works in the recipe');

  // Only the operator's computer reaches this registry.
  const server = path.join(import.meta.dirname, '../../../image/builder/containers/testing/serve-layout.ts');
  const inner = spawn(prefix[0]!, [...prefix.slice(1), process.execPath, server, registry.at('oci')]);
  t.teardown(() => void inner.stdin.end());
  const port = String(await once(inner.stdout, 'data')).trim();
  const { headers } = await fetch(`http://${database.replace(/\/base:/, '/v2/base/manifests/')}`);
  const image = `127.0.0.1:${port}/db:17@${headers.get('docker-content-digest')}`;
  write({
    'web/main.sh': program('second'),
    'fleet/all/application.yaml': `recipeValues: [values.sign]\nversion: "2.1"\n${fields(image, 'shop')}`,
  });
  await setSign(sign);
  t.match(await trivet('fleet apply --dry-run'), '+ image trivet.local/web:1-');
  t.notMatch(await minio.mc('ls s3/shops'), 'images');
  const printed = await trivet('fleet apply');
  t.match(printed, /^Uploaded .* of images/m);
  t.equal(printed.match(/^Building the image/gm)?.length, 1, 'equal services are built once');
  const ofFleet = await pageOf('shop', 'second|');
  const other = /^\w{32}/.exec(await trivet('fleet secret oslo db/password -n shop'))?.[0];
  t.equal(ofFleet, `second|${sign}|http://shop:${other}@db/|sold`, 'and in the fleet');
  t.equal(
    await pageOf('default', 'first|K'),
    ofRecipe.replace('Luca', () => sign),
    'a changed value arrives',
  );
  t.equal(await trivet('fleet apply'), 'No site has changes.\n');

  const readable = [
    await kubectl(['get', 'pods,deployments,jobs,configmaps,events', '-A', '-o', 'json']),
    await trivet('fleet published oslo --secrets'),
    await trivet('fleet status --json'),
    await trivet('fleet requests oslo'),
  ];
  for (const text of readable) t.notMatch(text, new RegExp(`${password}|${other}`));
  t.match(readable.at(-1), /owner\/ada .* secret secret\/db password -n shop +done/);
  const versions = /default\/web: web:1\.4\n.*shop\/db: db:17\n.*shop\/web: web:2\.1\n/s;
  t.ok(
    await until(
      'the fleet shows the versions',
      async () => versions.test(await trivet('fleet show oslo')),
      120,
    ),
  );
  t.match(await local.output('ps'), /^shop\/web +running .* web:2\.1$/m);

  const rows = Array.from({ length: 199 }, (_, index) => `shop-${index},Sign ${index}`);
  const { sites } = readSites(['site,value sign', ...rows].join('\n'), '');
  await addSites(sites, { directory: at('fleet'), out: at('more') });
  write({ 'web/main.sh': program('third') });
  const start = performance.now();
  const forAll = await trivet('fleet apply');
  t.comment(`200 sites took ${Math.round(performance.now() - start)} ms:\n${forAll}`);
  t.match(forAll, 'for 200 of 200 sites');
  t.strictSame(forAll.match(/^(Building|Pulling) the image/gm), ['Building the image']);
  t.equal(forAll.match(/^(oslo|shop-)/gm)?.length, 2, 'the new sites are one group');
});
