// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are the placeholders of a fleet
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { stringAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { run } from '../../../base/process/run.ts';
import { elfFor, openImages } from '../../../builder/containers/testing/own-images.ts';
import { addImage, tarOf, writeIndex } from '../../../builder/containers/testing/write-layout.ts';
import { readFleet } from '../fleet-directory.ts';
import { openAccess } from '../order-files.ts';
import { objectsOf } from '../plan-configuration.ts';
import { groupChanges } from '../publish/group-changes.ts';
import type { PublishOptions } from '../publish-configuration.ts';
import { openTeam } from '../testing/team.ts';
import { addImages } from './add-images.ts';

t.setTimeout(300_000);
const library = randomBytes(4.5 * 2 ** 20);
const passwd = { name: 'etc/passwd', content: Buffer.from('shop:x:77:77::/:/bin/sh\n') };

/** Its engine is a mock, each of whose builds gives another image, as a real one without a cache does. */
async function openShop(t: Test, sites: number) {
  const rows = Array.from({ length: sites }, (_, index) => `shop-${index},Sign ${index}`);
  const team = await openTeam(t, ['site,value sign', ...rows].join('\n'));
  const { at, write, push, resolve } = await openImages(t);
  write({
    'bin/buildah': `#!/bin/sh
for word; do case $word in --iidfile=*) /usr/bin/sha256sum <'${at('built.tar')}' >"\${word#*=}";; esac; done
case $1 in
  build) echo >> '${at('builds')}';;
  push) /bin/cp '${at('built.tar')}' "\${3#docker-archive:}";;
esac`,
  });
  const nextBuild = async (): Promise<void> => {
    const tar = tarOf([
      passwd,
      { name: 'lib/large', content: library },
      { name: 'web', content: Buffer.concat([elfFor('x86_64'), randomBytes(9)]) },
    ]);
    writeIndex(at('built'), [addImage(at('built'), [{ tar }], { config: { Cmd: ['/web'], User: 'shop' } })]);
    await run('tar', ['-C', at('built'), '-cf', at('built.tar'), '.']);
  };
  const database = push('17', ['db'], { config: { Volumes: { '/data': {} } } });
  const application = `architecture: x86_64
version: "2.1"
compose: { files: ../compose, variables: { SIGN: "\${values.sign}" } }
images: [{ pull: "${push('tools', ['bin/busybox'])}", reference: trivet.local/compose-tools:1 }]`;
  team.write({
    'fleet/compose/web/Dockerfile': 'FROM scratch',
    'fleet/compose/compose.yaml': `services:
      web: { build: web, environment: [SIGN] }
      worker: { build: web, command: [work] }
      db: { image: "${database}" }`,
    'fleet/all/application.yaml': application,
  });
  /** @param computer has a cache of its own */
  const apply = async (options: Partial<PublishOptions> = {}, computer = 'own', checkout = 'fleet') => {
    await nextBuild();
    const environment = { PATH: at('bin'), HOME: at(computer), XDG_CACHE_HOME: at(computer) };
    return await team.apply({ environment, ...options }, checkout);
  };
  const workload = (name: string) =>
    objectsOf(team.received('shop-0')).find(
      ({ kind, metadata }) => kind === 'Deployment' && metadata.name === name,
    );
  return {
    ...team,
    apply,
    push,
    application,
    database,
    workload,
    recipe: { write, resolve, nextBuild, environment: { PATH: at('bin') } },
    imageOf: (name: string) => JSON.stringify(workload(name)).match(/"containers":.*?"image":"(.*?)"/)![1]!,
    builds: () => (existsSync(at('builds')) ? readFileSync(at('builds')).length : 0),
    parts: () => [...team.server.files.keys()].filter((path) => path.startsWith('images/')),
  };
}

t.test('apply makes each image once for all sites, and again only if its files change', async (t) => {
  const {
    apply,
    application,
    builds,
    parts,
    imageOf,
    workload,
    received,
    write,
    copy,
    push,
    server,
    warnings,
  } = await openShop(t, 3);
  t.equal((await apply({ isDryRun: true })).changed.length, 3);
  t.strictSame([builds(), server.files.size], [1, 0], 'a dry run uploads nothing');

  const steps: string[] = [];
  const first = await apply({ onStep: (text) => steps.push(text) });
  t.strictSame([builds(), steps.filter((one) => /^Pulling.*:17/.test(one)).length, warnings], [2, 1, []]);
  t.equal(server.requests.filter((line) => line.startsWith('PUT images/')).length, parts().length);
  t.equal(groupChanges(first.changed).length, 1, 'sites with different values are one group');
  const [web, db] = [imageOf('web'), imageOf('db')];
  t.match(web, /^trivet\.local\/web:1-[0-9a-f]{12}$/);
  t.equal(imageOf('worker'), web.replace('web', 'worker'));
  t.match(db, /\/base:17@sha256:/);
  t.equal(received('shop-2').images?.length, 4);
  t.match(JSON.stringify(workload('web')), '"runAsUser":77', 'the image’s USER counts');
  t.match(received('shop-0').manifests, 'PersistentVolumeClaim', 'and so does its VOLUME');
  t.equal(stringAt(workload('web'), 'metadata', 'annotations', 'trivet/version'), '2.1');

  push('17', ['newer'], { config: { Volumes: { '/data': {} } } });
  copy('clone');
  t.has(
    await apply({}, 'colleague', 'clone'),
    { unchanged: 3, uploadedBytes: 0 },
    'an empty cache changes nothing',
  );
  t.equal(builds(), 2);

  write({ 'fleet/compose/web/main.py': '2' });
  const { uploadedBytes } = await apply();
  t.ok(
    first.uploadedBytes > library.length && uploadedBytes < 9_000,
    'unchanged folders are not uploaded again',
  );
  t.strictSame([builds(), imageOf('web') === web, imageOf('db') === db], [3, false, true]);
  await apply({ updatesImages: true });
  t.strictSame([builds(), imageOf('db') === db], [4, false]);

  write({ 'fleet/all/application.yaml': application.replace('SIGN: "', 'SIGN: "New ') });
  t.strictSame(groupChanges((await apply()).changed), [
    {
      sites: ['shop-0', 'shop-1', 'shop-2'],
      changes: ['~ Secret default/web-environment-*', '~ Deployment default/web'],
    },
  ]);

  for (const path of parts()) server.files.delete(path);
  t.ok((await apply()).uploadedBytes > library.length, 'lost images are made again');
});

t.test('apply uploads nothing if it refuses, and pulls only what the bucket should carry', async (t) => {
  const { apply, parts, write, application, database, imageOf, received, at, server } = await openShop(t, 1);
  const using = (text: string) => write({ 'fleet/all/application.yaml': text });
  using('compose: ../compose');
  await t.rejects(apply(), /application\.yaml: compose: its images need .*"architecture: x86_64"/);
  using(`${application}\nrecipeValues: [values.city]`);
  await t.rejects(apply(), /shop-0: .*application\.yaml, line 5: .*values\.city.* is not set/);
  const frozen = {
    kind: 'ConfigMap',
    metadata: { name: 'a' },
    immutable: true,
    data: { image: 'trivet.local/web:1' },
  };
  write({ 'fleet/all/bad.yaml': JSON.stringify({ apiVersion: 'v1', ...frozen }) });
  using(application);
  await t.rejects(apply(), /bad\.yaml, line 1: trivet\.local\/web:1 cannot be pinned/);
  write({ 'fleet/all/bad.yaml': 'apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }\ndta: {}' });
  await t.rejects(apply(), /Nothing was published/);
  t.strictSame([parts(), server.files.has('orders/shop-0.configuration')], [[], false]);

  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'a' },
    spec: { containers: [{ name: 'a', image: database }] },
  };
  write({ 'fleet/all/bad.yaml': JSON.stringify(pod) });
  using('architecture: x86_64\npullImages: true\nrecipeValues: [values.sign, site.name]');
  await apply();
  t.match(received('shop-0').images, [{ name: /base:17-/ }]);
  t.match(received('shop-0').manifests, '{"values.sign":"Sign 0","site.name":"shop-0"}');

  const digest = `sha256:${'a'.repeat(64)}`;
  write({
    'fleet/compose/compose.yaml': `services: { db: { image: "db:1@${digest}" }, own: { image: own:1 } }`,
  });
  writeIndex(at('own'), [addImage(at('own'), [{ tar: tarOf([passwd]) }], { config: { User: 'shop' } })]);
  const access = await openAccess(at('fleet'), await readFleet(at('fleet')));
  await addImages(access, at('own'), { name: 'own:1', platforms: [], force: false, onProgress: () => {} });
  using(`${application}\npullImages: false`);
  await apply({ allowRemoval: true });
  t.equal(imageOf('db'), `docker.io/library/db:1@${digest}`);
  t.match(received('shop-0').manifests, /own:1@sha256:.*"runAsUser":77/, 'an added image is inspected too');
});

t.test('a recipe builds equal services once, and keeps the digest that a service names', async (t) => {
  const { recipe, builds, push, database } = await openShop(t, 1);
  const { environment } = recipe;
  const pinnedIn = async (image: string) => {
    recipe.write({
      'compose.yaml': `services: { a: { build: web }, b: { build: web }, db: { image: "${image}" } }`,
    });
    const { pins } = await recipe.resolve('compose: compose.yaml', { environment });
    return pins.pulled![0]!.digest;
  };
  recipe.write({ 'web/Dockerfile': 'FROM scratch' });
  await recipe.nextBuild();
  const digest = await pinnedIn(database);
  t.equal(builds(), 1);
  push('17', ['newer']);
  t.equal(await pinnedIn(`${database}@${digest}`), digest);
});
