import t from 'tap';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { createRbacIndex } from '../authorization/rbac-index.ts';
import { limitedRoles } from './limited-roles.ts';
import { ask, readsOf, refusal } from './testing/ask.ts';

const containers = [{ name: 'c', securityContext: { privileged: true } }];
const deployment = ask('deployments.apps', { spec: { template: { spec: { containers } } } });

function decide(level: string | null, isAdministrator = false, asked = deployment): Promise<string> {
  const labels = level === null ? {} : { 'pod-security.kubernetes.io/enforce': level };
  const annotations = { 'trivet/assigned-hosts': 'shop.local, *.shop.example.net' };
  const plugin = limitedRoles({
    reads: readsOf({ 'namespaces d': { metadata: { labels, annotations } } }),
    authorizer: async () => () => ({ isAllowed: isAdministrator, reason: '' }),
    rbac: createRbacIndex(),
    markShared: async () => {},
  });
  return refusal(plugin.validate!(asked));
}

t.test('limitedRoles refuses a privileged template under every level but privileged', async (t) => {
  for (const level of [null, 'baseline', 'restricted']) t.match(await decide(level), /may not violate/);
  t.equal(await decide('privileged'), '');
  t.equal(await decide(null, true), '');
});

t.test('limitedRoles allows TLS only for the hosts that are assigned to the namespace', async (t) => {
  const ingress = (spec: object) => ask('ingresses.networking.k8s.io', { spec });
  const rules = [{ host: 'bank.example' }];
  const named = ingress({ tls: [{ hosts: ['shop.local', 'bank.example'] }] });
  const gateway = {
    ...ingress({ listeners: [{ hostname: 'bank.example', tls: { certificateRefs: [{ name: 's' }] } }] }),
    resource: { ...named.resource, group: 'gateway.networking.k8s.io', resource: 'gateways' },
  };
  for (const asked of [named, ingress({ rules, tls: [{}] }), gateway])
    t.match(await decide(null, false, asked), "assigned-hosts='shop.local,*.shop.example.net,bank.example'");
  for (const spec of [{ rules }, { tls: [{ hosts: ['shop.local', 'a.shop.example.net'] }] }])
    t.equal(await decide(null, false, ingress(spec)), '');
  t.match(await decide(null, false, ingress({ tls: [{}] })), 'can assign *:');
  t.equal(await decide(null, true, named), '', 'an administrator has no limit');
  t.equal(await decide(null, false, { ...named, old: named.object }), '', 'an object keeps its hosts');
  const plain = ingress({ rules }).object;
  t.not(await decide(null, false, { ...ingress({ rules, tls: [{}] }), old: plain }), '', 'TLS is new');
});

t.test('limitedRoles keeps a namespace’s own users from assigning hosts to it', async (t) => {
  const assigning = (hosts: string) => ({ metadata: { annotations: { 'trivet/assigned-hosts': hosts } } });
  const old = assigning('shop.local') as unknown as ApiObject;
  const change = (hosts: string) => ask('namespaces', assigning(hosts), { operation: 'UPDATE', old });
  t.match(await decide(null, false, change('shop.local,bank.example')), /may not assign hosts/);
  t.equal(await decide(null, false, change('shop.local')), '');
});
