/** Pulls a private image from a real registry, and removes it when the disk is full. */
import t from 'tap';
import { type Clock, realClock } from '../../../base/clock.ts';
import { until } from '../../../testing/until.ts';
import { resources } from '../../client/object-ref.ts';
import { busyboxImage, whyNoContainers } from '../engine/testing/engine.ts';
import { startRegistry } from '../engine/testing/registry.ts';
import { openNode } from '../testing/open-node.ts';

t.setTimeout(180_000);

t.test('a node pulls private images, and removes unused ones', { skip: whyNoContainers() }, async (t) => {
  let usedDisk = 0.5;
  const readState = () => ({
    availableMemoryBytes: 1e9,
    minMemoryBytes: 1e8,
    usedDisk,
    freeInodes: 1,
    diskBytes: 1e10,
  });
  // Let the time pass 100 times faster, with pauses of at most half a second.
  const clock: Clock = {
    ...realClock,
    now: () => realClock.now() * 100,
    after: (ms, run) => realClock.after(Math.min(ms / 100, 500), run),
  };
  const node = await openNode(t, { readState, clock });
  const registry = await startRegistry(node.engine, 'me:s3cret');
  t.teardown(registry.close);
  const { image } = registry;
  await node.create('refused', ['sleep', '1000'], { main: { image } });
  const reason = async () => (await node.statusOf('refused')).containerStatuses?.[0]?.state?.waiting?.reason;
  await until(
    'the registry refuses',
    async () => /ErrImagePull|ImagePullBackOff/.test((await reason()) ?? ''),
    20,
  );
  await node.remove('refused');

  const auths = { 'registry.test/private': { username: 'me', password: 's3cret' } };
  await node.createObject(resources.secrets, {
    kind: 'Secret',
    metadata: { name: 'login' },
    type: 'kubernetes.io/dockerconfigjson',
    data: { '.dockerconfigjson': Buffer.from(JSON.stringify({ auths })).toString('base64') },
  });
  await node.create('allowed', ['sleep', '1000'], {
    imagePullSecrets: [{ name: 'missing' }, { name: 'login' }],
    main: { image },
  });
  await node.untilMain('allowed', { ready: true, image });
  const events = await node.events();
  t.ok(events.some((text) => /pull secret "missing": .*not found/.test(text)));
  t.notOk(events.some((text) => text.includes('s3cret')));

  const names = async () =>
    (await node.engine.client.listImages({})).images.flatMap(({ repoTags }) => repoTags).toSorted();
  usedDisk = 0.88;
  const collected = until('the image is removed', async () => !(await names()).includes(image), 60);
  t.ok((await names()).includes(image), 'an image in use stays');
  await node.remove('allowed');
  await collected;
  t.ok((await names()).includes(busyboxImage), 'an image of the system stays');
});
