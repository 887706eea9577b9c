import t from 'tap';
import { type ResourceName, resources } from '../../../kubernetes/client/object-ref.ts';
import { definitionOf, jobOf, objectOf, workloadOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';
import { describeVerdict } from './describe-verdict.ts';

t.setTimeout(300_000);

const web = (image: string) => workloadOf('Deployment', 'web', image);

t.test('a changed workload must become ready, even if it was down before', async (t) => {
  const db = (image: string) => workloadOf('StatefulSet', 'db', image);
  const site = await simulateSite(t, [web('crash:1'), db('crash:1')]);
  site.offer(2, [web('crash:2'), db('crash:2')]);
  await site.reaches(2, 'undone');
  t.match(await site.problems(), [{ advice: /No new pod of Deployment.*No new pod of StatefulSet/ }]);
  site.offer(3, [web('web:3'), db('crash:1')]);
  await site.reaches(3, 'passed');
});

t.test('a bystander that breaks during a trial only postpones the release', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  await site.client.create(resources.deployments as ResourceName, {
    ...workloadOf('Deployment', 'mine', 'mine:1'),
    metadata: { name: 'mine', namespace: 'default' },
  });
  site.offer(2, [web('slow:20')]);
  await site.reaches(2, 'trial');
  site.pods.broken.add('mine:1');
  await site.reaches(2, 'postponed');
  await site.reaches(2, 'passed', 800);
  t.equal(site.serving(), 'slow:20');
});

t.test('a workload that is down with a lost machine postpones its release more than once', async (t) => {
  let absent: readonly string[] = [];
  const site = await simulateSite(t, [web('web:1')], { absent: async () => absent });
  absent = ['n2'];
  for (const image of ['web:1', 'web:2']) site.pods.broken.add(image);
  site.offer(2, [web('web:2')]);
  await site.reaches(2, 'postponed');
  await site.reaches(2, 'trial', 800);
  await site.reaches(2, 'postponed');
  t.match(JSON.stringify(await site.problems()), /n2 cannot be reached/);
});

t.test('an undo deletes despite a refused object, keeps data, and says that it is incomplete', async (t) => {
  const custom = (kind: string, field: string) => [
    definitionOf(kind, field),
    objectOf(kind, 'one', { [field]: 'x' }, 'a.test/v1'),
  ];
  const has = (resource: string) => site.has({ group: 'a.test', version: 'v1', resource }, 'one');
  const site = await simulateSite(t, [web('web:1'), ...custom('Menu', 'dish')]);
  site.offer(2, [
    web('crash:2'),
    ...custom('Menu', 'meal'),
    ...custom('Policy', 'a'),
    ...custom('Bucket', 'a'),
  ]);
  await site.reaches(2, 'undone');
  t.strictSame([await has('policys'), await has('buckets')], [false, true]);
  t.match(await site.problems(), [
    {
      code: 'RollbackIncomplete',
      advice: /Menu default.one is not applied.*may hold data: Bucket default.one/,
    },
  ]);
  const { verdicts } = (await site.ask('status')).lists[0]!;
  t.match(describeVerdict(verdicts.at(-1)!), /rollback of shop 2 has not repaired the site/);
  const definition = { ...resources.customResourceDefinitions, namespace: '', name: 'menus.a.test' };
  await site.client.patch(definition, { kind: 'merge', body: definitionOf('Menu', 'dish') });
  await site.wait(160);
  t.match(await site.problems(), [{ code: 'ReleaseUndone' }]);
});

t.test('an undo removes the webhook that its release has registered', async (t) => {
  const site = await simulateSite(t, [web('web:1')]);
  site.offer(2, [web('crash:2'), objectOf('Service', 'policy', { spec: { ports: [{ port: 443 }] } })]);
  await site.reaches(2, 'trial');
  const of = {
    group: 'admissionregistration.k8s.io',
    version: 'v1',
    resource: 'validatingwebhookconfigurations',
  };
  for (const name of ['policy', 'other']) {
    const clientConfig = { service: { namespace: 'default', name } };
    const webhooks = [
      { name: 'a.b.test', clientConfig, sideEffects: 'None', admissionReviewVersions: ['v1'] },
    ];
    await site.client.create(
      of,
      objectOf('ValidatingWebhookConfiguration', name, { webhooks }, `${of.group}/v1`),
    );
  }
  await site.reaches(2, 'undone');
  const { items } = await site.client.list({ ...of, namespace: '' });
  t.strictSame(
    items.map(({ metadata }) => metadata.name),
    ['other'],
  );
});

t.test('a CronJob with a mistyped image fails, and runs again after the undo', async (t) => {
  const report = (image: string) => {
    const jobTemplate = { spec: jobOf('report', image).spec };
    return objectOf(
      'CronJob',
      'report',
      { spec: { schedule: '* * * * *', concurrencyPolicy: 'Forbid', jobTemplate } },
      'batch/v1',
    );
  };
  const site = await simulateSite(t, [report('report:1')]);
  site.offer(2, [report('missing:2')], { stableSeconds: 70, trialSeconds: 80 });
  await site.reaches(2, 'undone');
  t.match(await site.problems(), [
    { code: 'ReleaseUndone', advice: /A run of CronJob default.report cannot start/ },
  ]);
  const runs = site.pods.runs.length;
  await site.wait(70);
  t.ok(site.pods.runs.length > runs);
});
