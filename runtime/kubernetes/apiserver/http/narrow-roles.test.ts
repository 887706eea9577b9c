/** A request must do only what was authorized: in that namespace, for that name, with that verb. */
import t, { type Test } from 'tap';
import { allowMasters, anyOf } from '../authorization/authorizer.ts';
import { rbacAuthorizer } from '../authorization/rbac.ts';
import { indexOf, makeBinding, makeRole, makeUser } from '../authorization/testing/objects.ts';
import { noAdmission } from '../handlers/admission.ts';
import { builtInGroupVersions } from '../resources/built-in.ts';
import { openServer } from './testing/open-server.ts';

/** Opens a server on which jane has the rule in `namespace`, or everywhere for ''. */
async function open(t: Test, namespace: string, ...rules: readonly string[]) {
  const roles = indexOf(
    makeRole('', 'r', ...rules),
    makeBinding(namespace, 'b', 'ClusterRole/r', 'User/jane'),
  );
  const { ask } = await openServer(t, {
    access: {
      authenticate: async ({ headers }) => ({
        kind: 'user',
        audiences: [],
        user: headers['x-user'] === 'root' ? makeUser('root', ['system:masters']) : makeUser('jane'),
      }),
      authorizer: async () => anyOf([allowMasters, rbacAuthorizer(roles)]),
      admission: () => noAdmission,
    },
  });
  const as = (user: string) => (method: string, path: string, body?: object) => {
    const type = method === 'PATCH' ? 'application/apply-patch+yaml' : 'application/json';
    return ask(method, path, { body, headers: { 'x-user': user, 'content-type': type } });
  };
  return { jane: as('jane'), root: as('root') };
}

t.test('all rights in one namespace reach no cluster-scoped resource', async (t) => {
  const { jane } = await open(t, 'team', '* * *');
  const paths = builtInGroupVersions()
    .flatMap(({ resources }) => resources.filter(({ namespaced }) => !namespaced))
    .flatMap(({ group, version, resource, subresources }) => {
      const base = group === '' ? '/api/v1' : `/apis/${group}/${version}`;
      const endings = ['', '/x', ...subresources.map(({ name }) => `/x/${name}`)];
      return ['', '/watch'].flatMap((watch) =>
        endings.map((ending) => `${base}${watch}/namespaces/team/${resource}${ending}`),
      );
    });
  t.ok(paths.includes('/api/v1/namespaces/team/nodes/x/proxy'));
  for (const path of paths)
    for (const method of ['GET', 'POST', 'PUT', 'PATCH', 'DELETE']) {
      const { text } = await jane(method, `${path}?timeoutSeconds=1`);
      if (!text.includes('could not find the requested resource'))
        return void t.fail(`${method} ${path}: ${text}`);
    }
});

t.test('the right to watch one object shows no other', async (t) => {
  const { jane, root } = await open(t, '', 'watch - secrets,namespaces mine');
  for (const name of ['mine', 'other'])
    for (const path of ['namespaces', 'namespaces/mine/secrets'])
      t.equal((await root('POST', `/api/v1/${path}`, { metadata: { name } })).code, 201);
  const watch = async (path: string, query = '') => {
    const { code, text } = await jane('GET', `/api/v1/watch/${path}?timeoutSeconds=1${query}`);
    return code === 200
      ? text
          .trim()
          .split('\n')
          .map((line) => JSON.parse(line).object.metadata.name)
      : code;
  };
  t.strictSame(await watch('namespaces/mine/secrets/mine'), ['mine']);
  t.strictSame(await watch('namespaces/mine'), ['mine']);
  t.equal(await watch('namespaces/mine/secrets/mine', '&fieldSelector=metadata.name=other'), 400);
  t.equal(await watch('secrets/mine'), 404);
});

t.test('the right to watch opens no subresource, and allows no other method', async (t) => {
  const { jane } = await open(t, 'team', 'watch * *');
  t.match(
    (await jane('POST', '/api/v1/watch/namespaces/team/pods/x/proxy/')).text,
    /could not find the requested/,
  );
  t.equal((await jane('DELETE', '/api/v1/watch/namespaces/team/pods?timeoutSeconds=1')).code, 405);
});

t.test('an apply or a PUT creates an object only with the right to create', async (t) => {
  const { jane, root } = await open(t, 'team', 'patch,update * *', 'create * * allowed-patch,allowed-put');
  for (const method of ['PATCH', 'PUT']) {
    const write = async (send: typeof jane, prefix: string) => {
      const name = `${prefix}-${method.toLowerCase()}`;
      const body = { apiVersion: 'v1', kind: 'Endpoints', metadata: { name } };
      return await send(method, `/api/v1/namespaces/team/endpoints/${name}?fieldManager=test`, body);
    };
    t.match(await write(jane, 'new'), { code: 403, text: /cannot create resource/ });
    t.equal((await write(root, 'new')).code, 201);
    t.equal((await write(jane, 'new')).code, 200);
    t.equal((await write(jane, 'allowed')).code, 201);
  }
});
