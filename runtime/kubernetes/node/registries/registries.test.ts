/** Pulls images with a real containerd, while the setting `registries` changes. */
import path from 'node:path';
import t from 'tap';
import { realClock } from '../../../base/clock.ts';
import { messageOf } from '../../../base/message-of.ts';
import { type Registry, registriesSchema } from '../../../config/registries-schema.ts';
import { until } from '../../../testing/until.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { resources } from '../../client/object-ref.ts';
import { namespaceOf, openCluster } from '../../controllers/testing/open-cluster.ts';
import { startEngine, whyNoContainers } from '../engine/testing/engine.ts';
import { explainPull } from '../images/explain-pull.ts';
import { Images } from '../images/provide-image.ts';
import { serveRegistry } from './testing/serve-registry.ts';

t.setTimeout(180_000);

t.test(
  'a node follows the setting "registries" without a restart',
  { skip: whyNoContainers() },
  async (t) => {
    const engine = await startEngine();
    t.teardown(() => engine.close());
    const { client: api } = await openCluster(t);
    await api.create(resources.namespaces, namespaceOf('kube-system'));
    const { socket, directory } = engine.containerd;
    const events: string[] = [];
    let registries: readonly Registry[] = [];
    const set = (...list: Registry[]): void => {
      registries = registriesSchema.parse(list);
    };
    const images = new Images({
      engine: engine.client,
      api,
      tell: (_, { message }) => events.push(message),
      clock: { ...realClock, after: (ms, run) => realClock.after(ms / 20, run) },
      pulls: {
        socket,
        directory: path.join(directory, 'registries'),
        registries: () => registries,
        logins: api,
      },
    });
    const pull = (image: string, uid = image) =>
      images.provide({ metadata: { uid } }, { name: 'main', image }, async () => {});
    const secure = await serveRegistry(t, engine, { name: 'secure', tls: true, login: 'me:s3cret' });
    const plain = await serveRegistry(t, engine, { name: 'plain' });
    const trusted = { host: secure.host, ca: secure.ca, login: 'mirror' };

    await t.test('a mirror with a private CA, a path and a login', async (t) => {
      const hub = { host: 'docker.io', mirrors: [`https://${secure.host}/hub`], fallback: false };
      set(hub);
      await t.rejects(pull('app:1'), { message: /unknown authority.*its "ca"/ });
      set(hub, trusted);
      await t.rejects(pull('app:1'), { message: /the "login"/ });
      t.match(events.join('\n'), /the Secret "mirror" in kube-system: .*not found/);
      const metadata = { name: 'mirror', namespace: 'kube-system' };
      const data = { username: btoa('me'), password: btoa('s3cret') };
      await api.create(resources.secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data } as ApiObject);
      t.same((await pull('app:1')).repoTags, ['docker.io/library/app:1']);
      t.match(secure.requests.at(-1), /^\/v2\/hub\/library\/app\//);
      t.notMatch(events.join('\n'), 's3cret');
    });

    await t.test(
      'a mirror that refuses is skipped, and never gets the password of the registry',
      async (t) => {
        const other = await serveRegistry(t, engine, { name: 'other', login: 'some:one' });
        set({ ...trusted, mirrors: [`http://${other.host}`] });
        await pull(`${secure.host}/own:1`);
        t.not(other.requests.length, 0);
        t.notMatch(other.requests.join(), 's3cret');
      },
    );

    await t.test('plain HTTP, and a mirror for all registries until it is removed', async (t) => {
      set({ host: plain.host });
      await t.rejects(pull(`${plain.host}/plain:1`), { message: /plainHttp: true/ });
      set({ host: plain.host, plainHttp: true }, { host: '*', mirrors: [`http://${plain.host}`] });
      await t.resolves(pull(`${plain.host}/plain:1`));
      await t.resolves(pull('127.0.0.1:1/any:1'));
      set();
      await t.rejects(pull('127.0.0.1:1/more:1'), { message: /connection refused/ });
      t.equal(await pull('127.0.0.1:1/Upper').catch(({ reason }) => reason), 'InvalidImageName');
    });

    await t.test('stalled pulls give up their turns, and events say so', async (t) => {
      set({ host: plain.host, plainHttp: true });
      const stalled = [1, 2, 3].map((n) => pull(`${plain.host}/stall-${n}:1`).catch(messageOf));
      const has = (pattern: RegExp): boolean => events.some((text) => pattern.test(text));
      await until('the third pull runs', async () => has(/stall-3/), 60);
      const replica = pull(`${plain.host}/stall-3:1`, 'replica').catch(messageOf);
      await pull(`${plain.host}/fourth:1`);
      await until('the replica waits', async () => has(/Waiting to pull.*stall-3/), 60);
      await until('progress is reported', async () => has(/stall-\d:1".* [23]\.\d MB/), 60);
      t.ok(has(/has stalled at/));
      images.cancel('replica');
      t.match(await replica, /no longer needs/);
      set();
      for (const one of stalled) t.match(await one, /repeated with the changed setting/);
    });
  },
);

t.test('explainPull names proxy.no only on a machine with a proxy', async (t) => {
  const message = 'Head "https://registry.example.net/v2/a": Forbidden';
  t.match(explainPull(message, true), /proxy\.no/);
  t.equal(explainPull(message, false), message);
});
