import t from 'tap';
import { createLog } from '../../base/logging/log.ts';
import { liveConfig } from '../../config/live-config.ts';
import { configSchema } from '../../config/schema.ts';
import { jsonAnswer } from '../../kubernetes/apiserver/http/plain-answers.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { components } from './components.ts';
import { componentClient, RightsGuard } from './rights.ts';

const base = configSchema.parse({ cluster: { name: 'test', secret: 'a'.repeat(32) } });
const config = liveConfig({ ...base, base }, { 'addons.dashboard': { tlsSecret: 'mine' } });
const answersAll = { handleAs: async () => jsonAnswer(200, { items: [], metadata: {} }) };

async function open(name: string) {
  const code = await components.find((one) => one.name === name)!.load();
  const guard = new RightsGuard(name, code, { config: () => config, log: createLog(() => {}) });
  return { guard, client: componentClient(guard.server(answersAll), 'test') };
}

const secret = (name: string, namespace = 'kube-system') => refIn(resources.secrets, { namespace, name });
const isAllowed = (request: Promise<unknown>) =>
  request.then(
    () => true,
    (error) => (error.code === 403 ? false : Promise.reject(error)),
  );

t.test('only the addon that applies manifests has all rights', async (t) => {
  const bindings = { group: 'rbac.authorization.k8s.io', version: 'v1', resource: 'clusterrolebindings' };
  const may = { bind: [] as string[], exec: [] as string[], readSecrets: [] as string[] };
  for (const { name } of components.filter(({ isEnabled }) => isEnabled)) {
    const { client } = await open(name);
    const object = { apiVersion: '', kind: '', metadata: { name: 'x' } };
    const exec = { ...resources.pods, namespace: 'kube-system', name: 'x', subresource: 'exec' };
    if (await isAllowed(client.create(bindings, object))) may.bind.push(name);
    if (await isAllowed(client.post(exec, object))) may.exec.push(name);
    if (await isAllowed(client.get(secret('password', 'shop')))) may.readSecrets.push(name);
  }
  t.same(may, { bind: ['fleet'], exec: ['fleet'], readSecrets: ['certificates', 'fleet'] });
});

t.test('RightsGuard limits names, also for create, and informers', async (t) => {
  const { client, guard } = await open('dashboard');
  const create = (name: string) =>
    client.create(resources.secrets, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { namespace: 'kube-system', name },
    });
  t.ok(await isAllowed(client.get(secret('mine'))));
  t.notOk(await isAllowed(client.get(secret('mine', 'shop'))));
  t.notOk(await isAllowed(client.get(secret('trivet-backup-key'))));
  t.ok(await isAllowed(create('trivet-site-ca')));
  t.notOk(await isAllowed(create('other')));
  const { informers } = guard.term({} as ControllerContext, answersAll);
  t.throws(() => informers.of(resources.secrets), /do not allow "watch \/api\/v1\/secrets"/);
});
