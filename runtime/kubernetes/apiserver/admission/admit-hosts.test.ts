import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { admitHosts } from './admit-hosts.ts';
import type { Asked } from './plugin.ts';
import { ask, readsOf, refusal } from './testing/ask.ts';

const assigning = (hosts: string) => ({ metadata: { annotations: { 'trivet/assigned-hosts': hosts } } });
const { validate } = admitHosts(
  readsOf({
    'namespaces shop': assigning('Shop.local, *.shop.example.net'),
    'namespaces blog': assigning('blog.shop.example.net'),
    'namespaces d': {},
  }),
  'site',
);
const answer = (spec: object, more: Partial<Asked> = {}) =>
  refusal(validate!(ask('ingresses.networking.k8s.io', { spec }, more)));
const ruleFor = (host: string) => ({ rules: [{ host }] });

t.test('admitHosts refuses the hosts of other namespaces, also inside of a wildcard', async (t) => {
  for (const host of ['shop.local', 'a.b.shop.example.net', '*.example.net', '*.local'])
    t.match(await answer(ruleFor(host)), /is assigned to the namespace/, host);
  for (const host of ['other.local', 'myshop.example.net', ''])
    t.equal(await answer(ruleFor(host)), '', host);
  t.match(await answer({ tls: [{ hosts: ['shop.local'] }] }), /assigned to the namespace shop/);
  const { resource } = ask('ingresses.networking.k8s.io', {});
  for (const [plural, spec] of [
    ['httproutes', { hostnames: ['shop.local'] }],
    ['gateways', { listeners: [{ hostname: 'shop.local' }] }],
  ] as const) {
    const custom = { ...resource, group: 'gateway.networking.k8s.io', resource: plural };
    t.match(await answer(spec, { resource: custom }), /assigned to the namespace shop/, plural);
  }
});

t.test('admitHosts admits a namespace’s own hosts, and those that an object has already', async (t) => {
  t.equal(await answer(ruleFor('shop.local'), { namespace: 'shop' }), '');
  t.equal(await answer(ruleFor('blog.shop.example.net'), { namespace: 'blog' }), '');
  const old = { spec: ruleFor('shop.local') } as unknown as ApiObject;
  t.equal(await answer(ruleFor('shop.local'), { operation: 'UPDATE', old }), '');
});
