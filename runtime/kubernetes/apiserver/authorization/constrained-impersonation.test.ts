import t from 'tap';
import { noAdmission } from '../handlers/admission.ts';
import { openServer } from '../http/testing/open-server.ts';
import type { Attributes } from './attributes.ts';

const extra = { 'authentication.kubernetes.io/node-name': ['n1'] };
const deputy = { name: 'system:serviceaccount:a:deputy', uid: '', groups: [], extra };
const rights = [
  'impersonate:user-info users',
  'impersonate:user-info groups',
  'impersonate:associated-node nodes',
  'impersonate-on:user-info:list pods',
  'impersonate-on:associated-node:list pods',
  'get pods',
];
const authorize = (one: Attributes) => ({
  isAllowed:
    one.user.name !== deputy.name ||
    (one.kind === 'resource' && rights.includes(`${one.verb} ${one.resource}`)),
  reason: '',
});

t.test('rights of Kubernetes 1.35 and 1.36', async (t) => {
  const { ask } = await openServer(t, {
    access: {
      authenticate: async () => ({ kind: 'user', user: deputy, audiences: [] }),
      authorizer: async () => authorize,
      admission: () => noAdmission,
    },
  });
  for (const [resource, user, group, code] of [
    ['pods', 'ann', 'staff', 200],
    ['secrets', 'ann', '', 403],
    ['pods', 'ann', 'system:masters', 403],
    ['pods', 'system:serviceaccount:a:other', '', 403],
    ['pods', 'system:node:n1', '', 200],
    ['pods', 'system:node:n1', 'staff', 403],
    ['pods', 'system:node:n2', '', 403],
  ] as const) {
    const headers = { 'impersonate-user': user, ...(group && { 'impersonate-group': group }) };
    t.equal(
      (await ask('GET', `/api/v1/${resource}`, { headers })).code,
      code,
      `${resource} as ${user} ${group}`,
    );
  }
  for (const part of ['exec', 'attach', 'portforward'])
    t.match(await ask('GET', `/api/v1/namespaces/a/pods/b/${part}`), { code: 403, text: /cannot create/ });
});
