import t from 'tap';
import { type Problem, problemOf } from '../../../base/problems/problem.ts';
import { objectAt } from '../../../kubernetes/api/objects/read-path.ts';
import { type ResourceName, resources } from '../../../kubernetes/client/object-ref.ts';
import { imageInventory } from '../apply/inventory.ts';
import { trialRef } from '../state/verdicts.ts';
import { inChart, jobOf, objectOf, workloadOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';

t.setTimeout(300_000);

const web = (image: string, more = {}) => workloadOf('Deployment', 'web', image, more);
const at = (of: ResourceName, name: string) => ({ ...of, namespace: 'default', name });

t.test('an undo brings back the settings that a chart installs as hooks', async (t) => {
  const chart = (image: string, host: string) => [
    inChart(objectOf('ConfigMap', 'settings', { data: { host } }), 'pre-install,pre-upgrade'),
    inChart(objectOf('ConfigMap', 'once', { data: { host } }), 'pre-install'),
    inChart(web(image)),
  ];
  const site = await simulateSite(t, chart('web:1', 'first'));
  const read = async (name: string) =>
    objectAt(await site.client.get(at(resources.configMaps, name)), 'data');
  site.offer(2, chart('web:2', 'right'));
  await site.reaches(2, 'passed');
  site.offer(3, chart('crash:3', 'wrong'));
  await site.reaches(3, 'undone');
  t.same(await read('settings'), { host: 'right' });
  t.same(await read('once'), { host: 'first' }, 'a hook of the installation stays as it is');
});

t.test('an undo returns a Deployment to the strategy Recreate', async (t) => {
  const site = await simulateSite(t, [web('web:1', { strategy: { type: 'Recreate' } })]);
  site.offer(2, [web('crash:2')]);
  await site.reaches(2, 'undone');
  t.match(await site.client.get(at(resources.deployments, 'web')), {
    spec: { strategy: { type: 'Recreate' }, template: { spec: { containers: [{ image: 'web:1' }] } } },
  });
  t.notOk(
    (await site.client.get(at(resources.deployments, 'web')).then((one) => objectAt(one, 'spec'))).paused,
  );
  site.offer(3, [web('web:3')]);
  await site.reaches(3, 'passed');
  site.offer(4, [web('web:4', { strategy: { type: 'Recreate' } })]);
  await site.reaches(4, 'passed', 60);
  t.equal(site.serving(), 'web:4', 'a release can make that change too');
});

t.test('an undo takes a port back from a Service that the failed release has added', async (t) => {
  const service = (name: string, nodePort: number) =>
    objectOf('Service', name, { spec: { type: 'NodePort', ports: [{ port: 80, nodePort }] } });
  const site = await simulateSite(t, [web('web:1'), service('web', 30080)]);
  site.offer(2, [web('crash:2'), service('web', 30081), service('proxy', 30080)]);
  await site.reaches(2, 'undone');
  await site.wait(10);
  t.notOk(await site.has(resources.services, 'proxy'));
  t.match(await site.client.get(at(resources.services, 'web')), { spec: { ports: [{ nodePort: 30080 }] } });
});

t.test('a failed Job cannot hide by deleting itself', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  site.offer(2, [web('web:2'), jobOf('migrate', 'crash:2', { ttlSecondsAfterFinished: 0 })]);
  await site.reaches(2, 'undoing', 40);
  await site.wait(5);
  t.equal(site.outcome(2), 'undone');
  site.offer(3, [web('web:3'), jobOf('migrate', 'migrate:3', { ttlSecondsAfterFinished: 0 })]);
  await site.reaches(3, 'passed');
  t.notOk(await site.has(resources.jobs, 'migrate'), 'a Job expires after the trial');
  t.strictSame(site.pods.runs, ['crash:2', 'migrate:3']);
});

t.test('a claim that an undone release has enlarged does not block the next release', async (t) => {
  const spec = { storageClassName: 'wide', accessModes: ['ReadWriteOnce'] };
  const storage = (size: string) => [
    objectOf(
      'StorageClass',
      'wide',
      { provisioner: 'example.com/disk', allowVolumeExpansion: true },
      'storage.k8s.io/v1',
    ),
    objectOf('PersistentVolume', 'disk', {
      spec: { ...spec, capacity: { storage: '1Gi' }, hostPath: { path: '/disk' } },
    }),
    objectOf('PersistentVolumeClaim', 'data', {
      spec: { ...spec, volumeName: 'disk', resources: { requests: { storage: size } } },
    }),
  ];
  const site = await simulateSite(t, [web('web:1'), ...storage('1Gi')]);
  const claim = at(resources.persistentVolumeClaims, 'data');
  const status = { phase: 'Bound', capacity: { storage: '1Gi' } };
  await site.client.patch({ ...claim, subresource: 'status' }, { kind: 'merge', body: { status } });
  site.offer(2, [web('crash:2'), ...storage('2Gi')]);
  await site.reaches(2, 'undone');
  site.offer(3, [web('web:3'), ...storage('1Gi')]);
  await site.wait(70);
  t.equal(site.outcome(3), 'passed');
  t.match(await site.client.get(claim), { spec: { resources: { requests: { storage: '2Gi' } } } });
});

t.test('an autoscaler does not keep a bad release on trial', async (t) => {
  const api = workloadOf('Deployment', 'api', 'api:1');
  const site = await simulateSite(t, [web('web:1'), api]);
  site.offer(2, [web('crash:2'), api]);
  for (const replicas of [2, 1, 2, 1, 2, 1, 2]) {
    await site.client.patch(at(resources.deployments, 'api'), {
      kind: 'merge',
      body: { spec: { replicas } },
    });
    await site.wait(15);
  }
  t.equal(site.outcome(2), 'undone');
});

t.test('a renamed Ingress passes, but one that conflicts with a remaining one does not', async (t) => {
  const spec = { defaultBackend: { service: { name: 'web', port: { number: 80 } } } };
  const ingress = (name: string) => objectOf('Ingress', name, { spec }, 'networking.k8s.io/v1');
  const conflict = problemOf('RouteBroken', 'Ingress default/new', {
    title: 'It has lost.',
    rivals: ['Ingress default/old'],
  });
  let health = async (): Promise<readonly Problem[]> => [];
  const site = await simulateSite(t, [ingress('old')], { health: () => health() });
  const has = (name: string) =>
    site.has({ group: 'networking.k8s.io', version: 'v1', resource: 'ingresses' }, name);
  health = async () => ((await has('old')) && (await has('new')) ? [conflict] : []);
  site.offer(2, [ingress('old'), ingress('new')]);
  await site.reaches(2, 'undone');
  site.offer(3, [ingress('new')]);
  await site.reaches(3, 'passed', 100);
  t.notOk(await has('old'));
});

t.test('a repair with the same fault is stopped too', async (t) => {
  const site = await simulateSite(t, [workloadOf('StatefulSet', 'db', 'db:1')]);
  site.offer(2, [workloadOf('StatefulSet', 'db', 'crash:2'), jobOf('migrate', 'migrate:2')]);
  await site.reaches(2, 'stopped');
  site.offer(3, [workloadOf('StatefulSet', 'db', 'crash:3')]);
  await site.reaches(3, 'stopped');
  site.offer(4, [workloadOf('StatefulSet', 'db', 'db:4')]);
  await site.reaches(4, 'passed');
  t.equal(site.serving(), 'db:4');
});

t.test('a release is undone if pruning breaks the site', async (t) => {
  let isServed = async (): Promise<boolean> => true;
  const broken = problemOf('RouteBroken', 'Ingress default/web', 'Its Service is missing.');
  const site = await simulateSite(t, [objectOf('ConfigMap', 'needed')], {
    health: async () => ((await isServed()) ? [] : [broken]),
  });
  isServed = () => site.has(resources.configMaps, 'needed');
  site.offer(2, []);
  await site.reaches(2, 'undone');
  t.ok(await isServed());
  await site.wait(700);
  t.strictSame(site.applied, ['shop 1', 'shop 2', 'shop 1']);
});

t.test('a damaged record does not let an undone release pass, and is reported with its remedy', async (t) => {
  let shown: readonly Problem[] = [];
  const site = await simulateSite(t, [web('web:1')], {
    show: (_, problems) => {
      shown = problems;
    },
  });
  const damage = async (key: string): Promise<void> => {
    await site.client.patch(trialRef(imageInventory), { kind: 'merge', body: { data: { [key]: '{' } } });
    await site.wait(90);
  };
  site.offer(2, [web('crash:2')]);
  await site.reaches(2, 'undone');
  await damage('verdicts');
  t.equal(site.outcome(2), 'undone', 'the verdicts are written again');
  await damage('state');
  t.strictSame([site.outcome(2), site.serving()], ['undone', 'web:1']);
  t.match(shown, [{ advice: /kubectl delete configmap -n kube-system trial\./ }]);
  await t.rejects(site.ask('rollback'), /is damaged/);
  site.offer(3, [web('web:3')]);
  await site.client.remove(trialRef(imageInventory));
  await site.reaches(3, 'passed');
});
