import t from 'tap';
import { createRbacIndex } from '../authorization/rbac-index.ts';
import { limitedRoles } from './limited-roles.ts';
import { ask, readsOf, refusal } from './testing/ask.ts';

const containers = [{ name: 'c', securityContext: { privileged: true } }];
const deployment = ask('deployments.apps', { spec: { template: { spec: { containers } } } });

function decide(level: string | null, isAdministrator = false): Promise<string> {
  const labels = level === null ? {} : { 'pod-security.kubernetes.io/enforce': level };
  const plugin = limitedRoles({
    reads: readsOf({ 'namespaces d': { metadata: { labels } } }),
    authorizer: async () => () => ({ isAllowed: isAdministrator, reason: '' }),
    rbac: createRbacIndex(),
    markShared: async () => {},
  });
  return refusal(plugin.validate!(deployment));
}

t.test('limitedRoles refuses a privileged template under every level but privileged', async (t) => {
  for (const level of [null, 'baseline', 'restricted']) t.match(await decide(level), /may not violate/);
  t.equal(await decide('privileged'), '');
  t.equal(await decide(null, true), '');
});
