/** `trivet restore --namespace` with PostgreSQL: from kubectl, and as a release of the site's manifests. */
import t from 'tap';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { until } from '../../testing/until.ts';
import { databaseOf, postgresSite } from './testing/postgres-site.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

const objectOf = (apiVersion: string, kind: string, name: string, more: object, namespace = 'shop') => ({
  apiVersion,
  kind,
  metadata: { name, namespace },
  ...more,
});
const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } };
const serviceOf = (name: string, nodePort: number, more = {}, inside = 'shop') =>
  objectOf(
    'v1',
    'Service',
    name,
    { spec: { type: 'NodePort', ports: [{ port: 80, nodePort }], ...more } },
    inside,
  );
const secretOf = (PASSWORD: string) => objectOf('v1', 'Secret', 'db', { data: { PASSWORD: btoa(PASSWORD) } });
const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'tills.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { kind: 'Till', plural: 'tills' },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  },
};

t.test('a namespace that kubectl has filled', { ...withNodes, timeout }, async (t) => {
  const site = await postgresSite(t);
  const { kubectl, command, apply, ask, inPod, step, checkRestored } = site;
  const node = site.nodes[0]!;
  const read = (object: string, field: string) =>
    kubectl(['-n', 'shop', 'get', object, '-o', `jsonpath={${field}}`]);
  const template = {
    spec: {
      restartPolicy: 'Never',
      containers: [{ name: 'main', image: 'trivet.local/databases:1', command: ['true'] }],
    },
  };
  await apply(namespace, definition);
  await until('the kind is served', () =>
    apply(objectOf('example.com/v1', 'Till', 'one', { spec: { drawers: 2 } })),
  );
  const owner = { apiVersion: 'example.com/v1', kind: 'Till', name: 'one', controller: true };
  const ownerReferences = [{ ...owner, uid: await read('till/one', '.metadata.uid') }];
  await apply(
    secretOf('sesame'),
    { ...secretOf('owned'), metadata: { name: 'owned', namespace: 'shop', ownerReferences } },
    serviceOf('free', 30081),
    serviceOf('taken', 30082),
    objectOf('batch/v1', 'Job', 'migrate', { spec: { template } }),
    databaseOf({}),
  );
  const [free, taken] = [
    await read('svc/free', '.spec.clusterIP'),
    await read('svc/taken', '.spec.clusterIP'),
  ];
  await site.fill();
  const rows = await site.underLoad(() => command.output('backup file --strict'));

  await step('bad requests change nothing', async (t) => {
    t.match(await command.run('restore file --namespace Shop'), { code: 2, err: /--namespace must be/ });
    t.match(await command.run('restore file --namespace shop --replace'), { code: 2, err: /leave one out/ });
    t.match(await command.run('restore file --namespace bar'), { code: 1, err: /has no namespace bar/ });
    t.match(await command.run('restore file --namespace kube-system'), { code: 1, err: /whole site/ });
    t.match(await command.run('restore --namespace shop'), { code: 1, err: /has no repository/ });
    t.match(await command.run('restore file --namespace shop'), {
      code: 1,
      err: /the trash.*--confirm test/s,
    });
    t.equal(await ask('SELECT count(*) FROM later'), '0');
  });

  await step('a power cut starts no pod on an empty PVC, and the repeated command finishes', async (t) => {
    await kubectl(['delete', 'namespace', 'shop']);
    await apply(serviceOf('other', 30082, { clusterIP: taken }, 'default'));
    const running = command.start('restore file --namespace shop');
    await until('the workloads are next', () => running.said().err.includes('Restoring the workloads'));
    await node.stop();
    t.match(await running.ended, {
      code: 1,
      err: /run again: Job migrate.*taken gets another.*node port 30082/s,
    });
    await node.start();
    await until(
      'the status names the namespace',
      async () => /namespace shop has not finished/.test((await command.run('status --json')).out),
      180,
    );
    t.match(await command.run('restore file --namespace shop'), { code: 0, err: /continues an unfinished/ });
    await checkRestored(t, rows);
    t.equal(await inPod('echo $PASSWORD'), 'sesame');
    t.equal(await read('svc/free', '.spec.clusterIP} {.spec.ports[0].nodePort'), `${free} 30081`);
    t.not(await read('svc/taken', '.spec.ports[0].nodePort'), '30082');
    t.equal(
      await read('secret/owned', '.metadata.ownerReferences[0].uid'),
      await read('till/one', '.metadata.uid'),
    );
    t.equal(await kubectl(['-n', 'shop', 'get', 'jobs', '-o', 'name']), '');
  });

  await step('a refused object is reported, and the repeated command keeps newer rows', async (t) => {
    // Without the old field managers, this would conflict.
    await apply(secretOf('changed'), databaseOf({}, 'cluster_name=2'));
    await until('the newer program runs', async () => (await ask('SHOW cluster_name')) === '2', 120);
    await ask('CREATE TABLE later ()');
    t.match(await command.run('restore file --namespace shop --without-volumes --confirm test'), {
      code: 1,
      err: /StatefulSet db would get the present files.*--allow-other-release/,
    });
    await kubectl(['delete', 'crd', 'tills.example.com']);
    const restore = () => command.run('restore file --namespace shop --confirm test');
    t.match(await restore(), {
      code: 1,
      err: /Till one: the site has no such kind\nEverything else is restored/,
    });
    await checkRestored(t, rows);
    t.strictSame([await inPod('echo $PASSWORD'), await ask('SHOW cluster_name')], ['sesame', '1']);
    await ask('CREATE TABLE newer ()');
    await apply(definition);
    await until('the kind is served', () => kubectl(['get', 'tills']));
    t.match(await restore(), { code: 0, err: /data-db-0 is restored already/ });
    t.equal(await ask('SELECT count(*) FROM newer'), '0');
    t.equal(await read('till/one', '.spec.drawers'), '2');
  });
});

t.test('a namespace of the site’s manifests', { ...withNodes, timeout }, async (t) => {
  const secrets = '[{ name: db, namespace: shop, key: PASSWORD, generate: password }]';
  const manifestsOf = (number: number) => [namespace, databaseOf({}, `cluster_name=${number}`)];
  const site = await postgresSite(t, manifestsOf(1), `secrets: ${secrets}`);
  const { command, ask, inPod, step, checkRestored } = site;
  const runs = (number: number) =>
    until(`release ${number} runs`, async () => (await ask('SHOW cluster_name')) === String(number), 240);
  const release = async (number: number): Promise<void> => {
    await site.release(manifestsOf(number));
    await runs(number);
    const isOver = async () => !/"trial"/.test(await command.output('update status --json'));
    await until('the trial is over', isOver, 120);
  };
  await site.fill();
  const password = await inPod('echo $PASSWORD');
  await release(2);
  const rows = await site.underLoad(() => command.output('backup file --strict'));
  t.match(await command.output('restore file --check'), /release: +the recipe \(\w+\) \(image\)/);

  await step('the data of a newer release needs consent, except in a new PVC', async (t) => {
    await release(1);
    for (const what of ['--claim shop/data-db-0', '--namespace shop'])
      t.match(await command.run(`restore file ${what} --confirm test`), {
        code: 1,
        err: /the site runs the older the recipe.*Nothing was changed.*--allow-other-release/s,
      });
    t.equal(await ask('SELECT count(*) FROM later'), '0');
    t.match(await command.run('restore file --claim shop/data-db-0 --as copy'), { code: 0 });
  });

  await step('a new machine with the older release keeps the newer one until the consent', async (t) => {
    await site.replaceMachine();
    await runs(1);
    t.not(await inPod('echo $PASSWORD'), password);
    await command.output('restore file --namespace shop --confirm test --allow-other-release');
    await checkRestored(t, rows);
    t.equal(await inPod('echo $PASSWORD'), password, 'the generated password fits the data');
    t.equal(await ask('SHOW cluster_name'), '1', 'the manifests keep their workload');

    t.match(await command.run('restore file --confirm test --replace'), {
      code: 0,
      err: /The application stays at/,
    });
    await site.joinRestored();
    await checkRestored(t, rows);
    const isReported = async () => /the application stays at/.test((await command.run('status --json')).out);
    await until('the status says why', isReported, 180);
    t.equal(await ask('SHOW cluster_name'), '2');
    await command.run('update rollback image --force');
    await runs(1);
  });
});
