import t, { type Test } from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../kubernetes/controllers/testing/virtual-time.ts';
import { applicationProblems } from '../../problems/application-problems.ts';
import { withAnnotation, withField } from '../objects/edit-object.ts';
import { listManifests } from '../read/parse/list-manifests.ts';
import { inChart, jobOf, objectOf, workloadOf, writerOf } from '../testing/releases.ts';
import { simulateSite } from '../testing/simulated-site.ts';

t.setTimeout(600_000);

const till = (image: string, name = 'till') =>
  inChart(workloadOf('Deployment', name, image, writerOf(name, image)));
function migration(image: string): ApiObject {
  const template = withField(writerOf('migrate', image).template, ['spec', 'restartPolicy'], 'Never');
  const hook = inChart(jobOf('migrate', image, { template }), 'pre-upgrade');
  return withAnnotation(hook, 'helm.sh/hook-delete-policy', 'hook-succeeded');
}
/** It runs after the migration, and has no claim. */
const laterHook = inChart(jobOf('notify', 'slow:5'), 'pre-upgrade');

async function openTest(t: Test) {
  const site = await simulateSite(t, [till('till:1')]);
  const pods = { ...resources.pods, namespace: 'default' };
  const history: string[] = [];
  const ending = new AbortController();
  t.teardown(() => ending.abort());
  const { resourceVersion } = await site.client.list(pods);
  void site.client
    .watch(
      pods,
      { resourceVersion },
      ({ type, object }) => {
        const image = (object as { spec?: { containers: { image: string }[] } }).spec?.containers[0]?.image;
        if (type === 'ADDED') history.push(`+${image}`);
        if (type === 'DELETED' && image?.startsWith('till')) history.push(`-${image}`);
      },
      ending.signal,
    )
    .catch(() => {});
  return { site, history };
}

t.test('the old program never starts after a hook has had its claim, whichever leader fails', async (t) => {
  const { site, history } = await openTest(t);
  site.chooseFault = () => 'leader';
  site.offer(2, [till('till:2'), migration('slow:9'), laterHook]);
  await until('the migration runs', () => history.includes('+slow:9'), 200);
  await site.wait(1);
  const deployments = (await site.client.list({ ...resources.deployments, namespace: '' })).items;
  t.match(applicationProblems({ deployments, statefulSets: [], daemonSets: [], cronJobs: [], pods: [] }), [
    { advice: 'It waits until Job default/migrate has stopped writing to the PVC default/data.' },
  ]);
  await site.reaches(2, 'passed');
  t.strictSame(history.splice(0), ['-till:1', '+slow:9', '+slow:5', '+till:2']);
  site.chooseFault = () => null;
  site.offer(3, [till('till:3', 'renamed'), migration('slow:9'), laterHook]);
  await site.reaches(3, 'passed');
  t.strictSame(history, ['-till:2', '+slow:9', '+slow:5', '+till:3']);
});

t.test('an unchanged writer returns after the hook, and the old one after an undo', async (t) => {
  const { site, history } = await openTest(t);
  site.offer(2, [till('till:1'), migration('migrate:2')]);
  await site.reaches(2, 'passed');
  t.strictSame(history.splice(0), ['-till:1', '+migrate:2', '+till:1']);
  site.offer(3, [till('till:3'), migration('crash:3')], { undo: 'always' });
  await site.reaches(3, 'undone');
  t.strictSame(history, ['-till:1', '+crash:3', '+till:1']);
});

t.test('a pod’s checksum of a Secret has a key, and a plain one restarts no pod', async (t) => {
  const envFrom = ['spec', 'template', 'spec', 'containers', '0', 'envFrom'];
  const web = withField(workloadOf('Deployment', 'web', 'web:1'), envFrom, [{ secretRef: { name: 'pin' } }]);
  const listOf = (pin: string) =>
    listManifests(
      [web, objectOf('Secret', 'pin', { stringData: { pin } })].map((one) => ({
        name: 'a.json',
        text: JSON.stringify(one),
      })),
    ) as readonly ApiObject[];
  const field = ['spec', 'template', 'metadata', 'annotations', 'trivet/checksum'];
  const guess = (pin: string) =>
    stringAt(
      listOf(pin).find(({ kind }) => kind === 'Deployment'),
      ...field,
    );
  const site = await simulateSite(t, listOf('1234'));
  const ref = { ...resources.deployments, namespace: 'default', name: 'web' };
  const shown = async () => stringAt(await site.client.get(ref), ...field);
  const first = await shown();
  t.match(first, /^\w{16}$/);
  t.not(first, guess('1234'));
  site.term.abort();
  await site.wait(30);
  t.equal(await shown(), first, 'the next leader has the same key');
  await site.client.patch(ref, { kind: 'merge', body: withField({}, field, guess('1234')) });
  site.term.abort();
  await site.wait(30);
  t.equal(await shown(), guess('1234'));
  site.offer(2, listOf('9999'));
  await site.reaches(2, 'passed');
  t.notOk([first, guess('1234'), guess('9999')].includes(await shown()));
});
