import t from 'tap';
import { listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { openKeeper } from '../testing/open-keeper.ts';

const of = {
  group: 'admissionregistration.k8s.io',
  version: 'v1',
  resource: 'validatingwebhookconfigurations',
};
const inDefault = { namespace: 'default', name: 'policy' };
const labels = { app: 'policy' };
const settings = { apiVersion: 'v1', kind: 'ConfigMap', metadata: inDefault };
const spec = { selector: labels, ports: [{ port: 443 }] };
const service = { apiVersion: 'v1', kind: 'Service', metadata: inDefault, spec };
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { ...inDefault, labels },
  spec: { containers: [{ name: 'a', image: 'a' }] },
};
const webhook = { name: 'a.b.test', sideEffects: 'None', admissionReviewVersions: ['v1'] };
const configuration = {
  apiVersion: `${of.group}/v1`,
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: 'policy' },
  webhooks: [{ ...webhook, clientConfig: { service: inDefault } }],
};

for (const mode of ['restored', 'pruning'] as const)
  t.test(`${mode}: no webhook remains of a program that registers it again until it ends`, async (t) => {
    const site = await openKeeper(t);
    const { client } = site;
    await site.apply(1, [settings, service]);
    await client.create(resources.pods, pod);
    await client.create(resources.pods, { ...pod, metadata: { namespace: 'default', name: 'bystander' } });
    const register = () => client.create(of, configuration);
    const isRegistered = async () => (await client.find({ ...of, namespace: '', name: 'policy' })) !== null;
    await register();
    await site.apply(2, [settings], mode).catch(() => {});
    t.notOk(await isRegistered(), 'the webhook is deleted at once');
    await register();
    await client.remove({ ...resources.pods, ...inDefault });
    await site.apply(2, [settings], mode);
    t.notOk(await isRegistered());
    t.equal(await client.find({ ...resources.services, ...inDefault }), null);
  });

t.test('a Service without webhooks does not wait for its pods', async (t) => {
  const { client, apply } = await openKeeper(t);
  await apply(1, [settings, service]);
  await client.create(resources.pods, pod);
  await t.resolves(apply(2, [settings], 'restored'));
});

t.test('a configuration for two Services loses only the webhook of the dropped one', async (t) => {
  const { client, apply } = await openKeeper(t);
  const other = { ...inDefault, name: 'other' };
  const kept = { ...webhook, name: 'other.b.test', clientConfig: { service: other } };
  await apply(1, [settings, service]);
  await client.create(of, { ...configuration, webhooks: [...configuration.webhooks, kept] });
  await apply(2, [settings], 'pruning');
  const webhooks = listAt(await client.find({ ...of, namespace: '', name: 'policy' }), 'webhooks');
  t.strictSame(
    webhooks.map((one) => stringAt(one, 'name')),
    [kept.name],
  );
});
