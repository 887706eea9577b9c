import t from 'tap';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { ingressOf, objectsOf, opaqueSecretOf } from '../testing/objects.ts';
import { routeRequest } from '../testing/route-model.ts';
import { planRoutes } from './plan-routes.ts';

const host = 'shop.test';
const password = { 'auth-type': 'basic', 'auth-secret': 'users' };

/** Returns the name of the Ingress whose pods get the request. */
function serverOf(path: string, ingresses: readonly ApiObject[]): string | null | undefined {
  const { routes } = planRoutes(
    objectsOf([opaqueSecretOf('users', { auth: 'anna:{PLAIN}a' }), ...ingresses]),
  );
  const found = routeRequest(routes, { host, path });
  return found?.target.upstream ? found.route.owner.metadata.name : null;
}

t.test('an ACME solver answers beside a protected pattern with a lookahead', async (t) => {
  const token = '/.well-known/acme-challenge/a-B_1';
  const ingresses = [
    ingressOf('app', {
      host,
      paths: [['ImplementationSpecific', '/(?!api)(.*)', 'a']],
      nginx: { ...password, 'use-regex': 'true' },
    }),
    ingressOf('solver', { host, paths: [['ImplementationSpecific', token, 'b']] }),
  ];
  t.equal(serverOf(token, ingresses), 'solver');
  t.equal(serverOf('/.well-known/other', ingresses), 'app');
});

t.test('a renamed Ingress with another realm keeps its path served', async (t) => {
  const both = ['first', 'second'].map((name) =>
    ingressOf(name, { host, nginx: { ...password, 'auth-realm': name } }),
  );
  t.equal(serverOf('/', both), 'first');
});
