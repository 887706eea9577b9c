import t from 'tap';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { until } from '../../../testing/until.ts';
import { withAnnotation, withField } from '../objects/edit-object.ts';
import { onlyAnnotation, upgradeAnnotation } from '../objects/forms.ts';
import { openKeeper } from '../testing/open-keeper.ts';
import { inChart, jobOf, objectOf } from '../testing/releases.ts';
import { disownedLabel } from './choose-objects.ts';
import { repeatAnnotation } from './job-runs.ts';
import { keepAnnotation, keepingFields, unsetKeptFields } from './kept-fields.ts';

t.setTimeout(300_000);

const secret = (name: string, stringData: object, keep?: string) =>
  withAnnotation(objectOf('Secret', name, { stringData }), keepAnnotation, keep);

t.test('a site keeps what it has filled in, and is told what is restored', async (t) => {
  const site = await openKeeper(t);
  const list = (a: string) => [
    secret('some', { a, 'b.c': a, empty: '', cleared: a === '1' ? a : '' }, 'data.b.c'),
    secret('once', { a }, '*'),
  ];
  const first = list('1');
  await site.apply(1, first);
  await site.enter('some', { a: 'x', 'b.c': 'x', empty: 'x' });
  await site.apply(1, first);
  t.same(await site.secret('some'), { a: '1', 'b.c': 'x', empty: 'x', cleared: '1' });
  const event = await until(
    'an event',
    async () => (await site.client.list({ ...resources.events, namespace: 'default' })).items[0],
  );
  t.match(event, { reason: 'Restored', message: /default\/some was changed.*trivet\/keep/ });
  await site.apply(2, list('2'));
  t.same(
    [await site.secret('some'), await site.secret('once')],
    [{ a: '2', 'b.c': 'x', empty: 'x', cleared: '' }, { a: '1' }],
  );
  const released = objectOf('ConfigMap', 'released', { data: { objects: 'Secret default/once' } });
  await site.apply(3, [withField(released, ['metadata', 'labels', disownedLabel], 'true')]);
  t.same([await site.secret('some'), await site.secret('once')], [{}, { a: '1' }]);
});

t.test('controllers keep their rules and bundles', async (t) => {
  const role = objectOf('ClusterRole', 'a', { aggregationRule: {}, rules: [] });
  t.notOk('rules' in keepingFields(role, role));
  const hook = (name: string, text: string) => ({
    name,
    failurePolicy: text,
    clientConfig: { caBundle: text },
  });
  const of = (...webhooks: object[]) =>
    withAnnotation(
      objectOf('Hooks', 'a', { webhooks }),
      keepAnnotation,
      'webhooks.*.failurePolicy, spec.typo',
    );
  t.same(
    keepingFields(of(hook('new', ''), hook('old', '')), of(hook('old', 'x'))),
    of(hook('new', ''), hook('old', 'x')),
  );
  t.same(unsetKeptFields(of(hook('a', ''))), ['spec.typo']);
});

t.test('a chart has other objects at an upgrade', async (t) => {
  const site = await openKeeper(t);
  const list = [
    withAnnotation(inChart(jobOf('seed', 'a')), onlyAnnotation, 'install'),
    withAnnotation(inChart(jobOf('migrate', 'a')), onlyAnnotation, 'upgrade'),
    withAnnotation(inChart(secret('mode', { a: 'new' })), upgradeAnnotation, '{"stringData":{"a":"old"}}'),
  ];
  for (const version of [1, 1]) await site.apply(version, list);
  t.same([site.jobs, await site.secret('mode')], [['seed'], { a: 'new' }]);
  for (const version of [2, 2]) await site.apply(version, list);
  t.same([site.jobs, await site.secret('mode')], [['seed', 'migrate'], { a: 'old' }]);
  t.equal(await site.client.find({ ...resources.jobs, namespace: 'default', name: 'seed' }), null);
});

t.test('a chart’s Job runs again for a new spec, but not for a new label', async (t) => {
  const site = await openKeeper(t);
  for (const [version, image] of ['a', 'a', 'b'].entries()) {
    const job = withAnnotation(jobOf('seed', image), repeatAnnotation, 'if-spec-changes');
    await site.apply(version, [withField(job, ['metadata', 'labels', 'chart'], `shop-${version}`)]);
    t.equal(site.jobs.length, image === 'a' ? 1 : 2);
  }
});
