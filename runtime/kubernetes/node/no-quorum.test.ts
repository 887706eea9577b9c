/** Restarts a container while requests to the API hang, and the registry is off. */
import t from 'tap';
import { until } from '../../testing/until.ts';
import type { ApiObject } from '../api/objects/object-bytes.ts';
import type { ApiClient } from '../client/api-client.ts';
import { resources } from '../client/object-ref.ts';
import { whyNoContainers } from './engine/testing/engine.ts';
import { startRegistry } from './engine/testing/registry.ts';
import { createClaim } from './testing/create-claim.ts';
import { openNode, type TestNode } from './testing/open-node.ts';

t.setTimeout(180_000);

t.test(
  'a container with a token, a claim and a pulled image restarts',
  { skip: whyNoContainers() },
  async (t) => {
    let isDown = false;
    let tokens = 0;
    const never = new Promise<never>(() => {});
    const around = (api: ApiClient): ApiClient => ({
      ...api,
      find: (...words) => (isDown ? never : api.find(...words)),
      get: (...words) => (isDown ? never : api.get(...words)),
      post: async () =>
        isDown ? never : ({ status: { token: `token-${++tokens}` } } as unknown as ApiObject),
    });
    const node = await openNode(t, { around });
    const registry = await startRegistry(node.engine, 'me:s3cret');
    t.teardown(registry.close);
    await createLogin(node);
    await createClaim(node);
    const volumes = [
      { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
      { name: 'account', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } },
    ];
    await node.create('web', ['sleep', '1000'], {
      volumes,
      serviceAccountName: 'default',
      imagePullSecrets: [{ name: 'login' }],
      main: {
        image: registry.image,
        imagePullPolicy: 'Always',
        env: [{ name: 'WORD', valueFrom: { secretKeyRef: { name: 'login', key: 'word' } } }],
        volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
      },
    });
    await node.untilMain('web', { ready: true });
    const { client } = node.engine;
    const running = async () =>
      (await client.listContainers({ filter: { state: { state: 1 } } })).containers[0];
    const shell = async (script: string) => {
      const { stdout } = await client.execSync({
        containerId: (await running())?.id,
        cmd: ['sh', '-c', script],
      });
      return Buffer.from(stdout).toString().trim();
    };
    await shell('echo kept >/data/file');
    node.restartAgent();
    await until(
      'the new agent has read the objects',
      async () => (await shell('cat /account/token')) === 'token-2',
      30,
    );
    isDown = true;
    registry.close();
    await client.stopContainer({ containerId: (await running())?.id, timeout: 0 });
    await until('the container runs again', async () => (await running())?.metadata?.attempt === 1, 60);
    t.equal(await shell('echo $WORD $(cat /data/file /account/token)'), 'hello kept token-2');
    await node.untilEvent(/UsingLastImage: .*sha256:/);
    t.notMatch((await node.events()).join(), 'not found');
  },
);

async function createLogin({ createObject }: TestNode): Promise<void> {
  const auths = { 'registry.test': { username: 'me', password: 's3cret' } };
  await createObject(resources.secrets, {
    kind: 'Secret',
    metadata: { name: 'login' },
    type: 'kubernetes.io/dockerconfigjson',
    stringData: { '.dockerconfigjson': JSON.stringify({ auths }), word: 'hello' },
  });
}
