import t, { type Test } from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { isLongRun } from '../../../testing/long-run.ts';
import { withAnnotation, withField } from '../objects/edit-object.ts';
import { inChart, jobOf, objectOf, workloadOf, writerOf } from '../testing/releases.ts';
import { releaseOf, simulateData } from '../testing/simulated-data.ts';
import type { TrialSite } from '../trial/trial-site.ts';

t.setTimeout(900_000);

const [claim, db] = releaseOf(1, 'web') as [ApiObject, ApiObject];
const till = (image: string) =>
  workloadOf('Deployment', 'till', '', { ...writerOf('till', image), strategy: { type: 'Recreate' } });
const web = (image: string) => workloadOf('Deployment', 'web', image);
const inCompose = (object: ApiObject, event?: string) =>
  withAnnotation(inChart(object, event), 'trivet/release', 'default/compose');

/** Each program in `converting` changes the files at its start. `met` has what each program has found. */
async function openShop(
  t: Test,
  first: readonly ApiObject[],
  converting: string[],
  changes: Partial<TrialSite> = {},
) {
  const site = await simulateData(t, [claim, ...first], changes);
  const met = new Set<string>();
  site.pods.onStart = async (image) => {
    met.add(`${image} on ${await site.read()}`);
    if (converting.includes(image) && !(await site.read())?.includes('cents')) await site.write('cents');
  };
  const offer = (version: number, objects: readonly ApiObject[]) => site.offer(version, [claim, ...objects]);
  return { site, offer, metBy: (image: string) => [...met].filter((one) => one.startsWith(`${image} `)) };
}

for (const period of isLongRun ? [Infinity, 2, 3, 4, 5] : [3])
  t.test(
    `a program that converts and crashes goes back with its data; a leader lasts ${period} writes`,
    async (t) => {
      const { site, offer, metBy } = await openShop(t, [till('till:1')], ['crash:2']);
      site.chooseFault = () => (site.writes % period === 0 ? 'leader' : null);
      offer(2, [till('crash:2')]);
      await until('the first pass is done', () => site.room.copies > 0);
      await site.write('sale');
      await site.reaches(2, 'undone', 900);
      t.strictSame([site.serving(), await site.read()], ['till:1', 'euros sale']);
      t.strictSame(metBy('till:1'), ['till:1 on euros sale']);
      t.strictSame(await site.claimNames(), ['data']);
    },
  );

t.test('without room, a release passes, rolls back if it has not written, and stops otherwise', async (t) => {
  const { site, offer, metBy } = await openShop(t, [till('till:1')], ['crash:4']);
  site.room.isFull = true;
  offer(2, [till('till:2')]);
  await site.reaches(2, 'passed');
  offer(3, [till('crash:3')]);
  await site.reaches(3, 'undone');
  t.equal(site.serving(), 'till:2');
  offer(4, [till('crash:4')]);
  await site.reaches(4, 'stopped');
  t.match((await site.problems()).at(-1), { advice: /no copy. node-1 has no room.*misread or damage it/ });
  await t.rejects(site.ask('rollback --with-data'), /no snapshots/);
  t.strictSame(metBy('till:2'), ['till:2 on euros']);
});

t.test('a program that has served keeps its writes until an operator gives them up', async (t) => {
  const { site, offer, metBy } = await openShop(t, [till('till:1'), web('web:1')], ['till:2']);
  offer(2, [till('till:2'), web('crash:2')]);
  await site.reaches(2, 'stopped');
  t.strictSame([site.serving(), await site.read()], ['till:2 web:1', 'euros cents']);
  t.match(await site.problems(), [
    { advice: /till may have confirmed writes.*lose all writes since.*--with-data/ },
  ]);
  await t.rejects(site.ask('rollback'), /--with-data.*--force/);
  await t.rejects(
    site.ask('rollback --with-data', false, ''),
    /shop 1 on default.data with the files of .*--confirm shop/,
  );
  t.equal(await site.volume(), 'first');
  await site.ask('rollback --with-data');
  await site.reaches(2, 'undone');
  t.strictSame([site.serving(), metBy('till:1')], ['till:1 web:1', ['till:1 on euros']]);
});

t.test('a release that has passed goes back only while its program has written nothing', async (t) => {
  const { site, offer } = await openShop(t, [till('till:1')], []);
  offer(2, [till('till:2')]);
  await site.reaches(2, 'passed');
  t.strictSame(await site.claimNames(), ['data']);
  await site.ask('rollback');
  await site.reaches(2, 'undone');
  offer(3, [till('till:3')]);
  await site.reaches(3, 'passed');
  await site.write('cents');
  await t.rejects(site.ask('rollback'), /may have changed the PVC default.data.*--force/);
  t.strictSame([site.outcome(3), site.serving()], ['passed', 'till:3']);
});

t.test('a program that migrates a database server at its start is not rolled back', async (t) => {
  const { site, offer } = await openShop(t, [db, web('web:1')], []);
  site.server.schema = 'euros';
  const schemas: Record<string, string | null> = { 'crash:3': null, 'crash:4': 'cents', 'web:6': 'mills' };
  site.pods.onStart = async (image) => {
    if (image in schemas) site.server.schema = schemas[image] ?? null;
  };
  offer(2, [db, web('crash:2')]);
  await site.write('sale');
  await site.reaches(2, 'undone');
  offer(3, [db, web('crash:3')]);
  await site.reaches(3, 'undone');
  site.server.schema = 'euros';
  for (const version of [4, 5]) {
    offer(version, [db, web(`crash:${version}`)]);
    await site.reaches(version, 'stopped');
    t.match(JSON.stringify(await site.problems()), /database on the PVC default.data has been migrated/);
  }
  offer(6, [db, web('web:6')]);
  await site.reaches(6, 'passed');
  await t.rejects(site.ask('rollback'), /has been migrated.*--force/);
});

t.test('a migration that fails halfway goes back, and the old program never sees its work', async (t) => {
  const { site, offer, metBy } = await openShop(t, [inCompose(till('till:1'))], ['crash:2']);
  const { volumes, containers } = writerOf('migrate', 'crash:2').template.spec;
  const template = { spec: { restartPolicy: 'Never', volumes, containers } };
  offer(2, [inCompose(till('till:2')), inCompose(jobOf('migrate', '', { template }), 'pre-upgrade')]);
  await site.reaches(2, 'undone');
  t.strictSame([site.serving(), metBy('till:1')], ['till:1', ['till:1 on euros']]);
  t.equal(site.pods.contested.size, 0);
});

t.test('a migration that fills the disk is ended, and goes back', async (t) => {
  const contactsOf = async () => ({ wasCalled: false, called: [] });
  const { site, offer, metBy } = await openShop(t, [inCompose(till('till:1'))], ['slow:9999'], {
    contactsOf,
  });
  const { volumes, containers } = writerOf('migrate', 'slow:9999').template.spec;
  const template = { spec: { restartPolicy: 'Never', volumes, containers } };
  offer(2, [inCompose(till('till:2')), inCompose(jobOf('migrate', '', { template }), 'pre-upgrade')]);
  await until('the migration writes', async () => (await site.read()) === 'euros cents');
  const node = { ...resources.nodes, namespace: '', name: 'node-1', subresource: 'status' };
  const conditions = [{ type: 'DiskPressure', status: 'True' }];
  await site.client.patch(node, { kind: 'merge', body: { status: { conditions } } });
  await site.reaches(2, 'undone', 35);
  t.match(await site.problems(), [{ advice: /The disk of the PVC default.data has got short/ }]);
  t.strictSame([site.serving(), metBy('till:1')], ['till:1', ['till:1 on euros']]);
});

for (const [title, called, converting, outcome] of [
  ['with nothing to do prevents no rollback', '10.42.0.9', [], 'undone'],
  ['that has changed its database stops the release', '10.42.0.9', ['migrate:2'], 'stopped'],
  ['that has talked to another server stops the release', '192.0.2.7', [], 'stopped'],
] as const)
  t.test(`a migration ${title}`, async (t) => {
    const contactsOf = async () => ({ wasCalled: false, called: [called] });
    const { site, offer } = await openShop(t, [db, inCompose(web('web:1'))], [...converting], { contactsOf });
    const ref = { ...resources.pods, namespace: 'default', name: 'db-0', subresource: 'status' };
    await site.client.patch(ref, {
      kind: 'merge',
      body: { status: { podIP: '10.42.0.9', podIPs: [{ ip: '10.42.0.9' }] } },
    });
    offer(2, [db, inCompose(web('crash:2')), inCompose(jobOf('migrate', 'migrate:2'), 'pre-upgrade')]);
    await until('the migration exists', () => site.has(resources.jobs, 'migrate'));
    t.equal(site.serving(), 'db:1');
    await site.reaches(2, outcome);
  });

t.test('a rollback keeps a used key and a withdrawn right, but not a mistyped variable', async (t) => {
  const rbac = 'rbac.authorization.k8s.io';
  const release = (key: string, address: string, users: string[], images: [string, string]) => [
    objectOf('Secret', 'used', { stringData: { DATA_KEY: key, API_URL: address } }),
    objectOf('Secret', 'unused', { stringData: { PASSWORD: key } }),
    objectOf(
      'RoleBinding',
      'staff',
      {
        roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'edit' },
        subjects: users.map((name) => ({ apiGroup: rbac, kind: 'User', name })),
      },
      `${rbac}/v1`,
    ),
    ...['used', 'unused'].map((name, index) =>
      withField(
        workloadOf('Deployment', name, images[index]!),
        ['spec', 'template', 'spec', 'containers', '0', 'envFrom'],
        [{ secretRef: { name } }],
      ),
    ),
  ];
  const { site, offer } = await openShop(
    t,
    release('old', 'http://a', ['anna', 'ben'], ['web:1', 'job:1']),
    [],
  );
  const read = async () => {
    const secrets = await site.client.list({ ...resources.secrets, namespace: 'default' });
    const binding = await site.client.get({
      group: rbac,
      version: 'v1',
      resource: 'rolebindings',
      namespace: 'default',
      name: 'staff',
    });
    const values = secrets.items
      .flatMap(({ data }) => Object.values(data ?? {}))
      .map((one) => atob(String(one)));
    return [...values, ...(binding.subjects as { name: string }[]).map(({ name }) => name)].join(' ');
  };
  offer(2, release('new', 'htp://a', ['anna'], ['web:2', 'crash:2']));
  await site.reaches(2, 'undone');
  site.term.abort();
  await site.wait(150);
  t.strictSame([site.serving(), await read()], ['job:1 web:1', 'old http://a new anna']);
  await t.rejects(site.ask('rollback'), /stay in Secret used, RoleBinding staff.*--force/);
  await site.ask('rollback', true);
  await site.wait(20);
  t.equal(await read(), 'old http://a old anna ben');
});

t.test('a dropped policy goes when the trial begins, and returns with the rollback', async (t) => {
  const policy = objectOf('NetworkPolicy', 'back', { spec: { podSelector: {} } }, 'networking.k8s.io/v1');
  const policies = { group: 'networking.k8s.io', version: 'v1', resource: 'networkpolicies' };
  const { site, offer } = await openShop(t, [web('web:1'), policy, objectOf('ConfigMap', 'old')], []);
  offer(2, [web('crash:2')]);
  await until('the policy is gone', async () => !(await site.has(policies, 'back')));
  t.strictSame([site.outcome(2), await site.has(resources.configMaps, 'old')], ['trial', true]);
  await site.reaches(2, 'undone');
  t.ok(await site.has(policies, 'back'));
});
