import t from 'tap';
import { fakeClock } from '../../../testing/fake-clock.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { CriClient } from '../engine/cri-client.ts';
import { Images } from './provide-image.ts';

type Call = (request: unknown, options: { signal: AbortSignal }) => Promise<unknown>;
const hangs: Call = () => new Promise(() => {});
const fails =
  (text: string): Call =>
  () =>
    Promise.reject(new Error(text));

/** Returns the ID of the provided image, or `error`. */
async function provide(
  pullImage: Call,
  get = fails('no Secret'),
  lastId = 'last',
  fullAtMilliseconds = 1e9,
): Promise<string> {
  const clock = fakeClock();
  const imageStatus = async ({ image }: { image: { image: string } }) => ({
    image: { id: image.image, repoDigests: [] },
  });
  const engine = { pullImage, imageStatus } as unknown as CriClient;
  const images = new Images({
    engine,
    api: { get } as unknown as ApiClient,
    tell: () => {},
    clock,
    isDiskFull: () => clock.now() >= fullAtMilliseconds,
  });
  const pod = { spec: { containers: [], imagePullSecrets: [{ name: 'login' }] } };
  const result = images
    .provide(pod, { name: 'a', image: 'new', imagePullPolicy: 'Always' }, async () => {}, lastId)
    .then(
      ({ id }) => id,
      () => 'error',
    );
  await clock.advance(10_000);
  return await result;
}

t.test(
  'a container restarts from its last image only if the registry or its login is unreachable',
  async (t) => {
    t.equal(await provide(async () => ({})), 'new');
    t.equal(await provide(fails('connection refused')), 'last');
    t.equal(await provide(hangs), 'last');
    t.equal(await provide(fails('401 Unauthorized')), 'error');
    t.equal(await provide(fails('401 Unauthorized'), hangs), 'last');
    t.equal(
      await provide(fails('401 Unauthorized'), () => Promise.reject(new ApiError('ServiceUnavailable', ''))),
      'last',
    );
    t.equal(
      await provide(fails('connection refused'), undefined, ''),
      'error',
      'a first start needs the registry',
    );
  },
);

t.test('a pull neither begins nor continues on a full disk', async (t) => {
  t.equal(await provide(async () => ({}), undefined, 'last', 0), 'last');
  const untilAborted: Call = (_, { signal }) =>
    new Promise((_, reject) => signal.addEventListener('abort', reject));
  t.equal(await provide(untilAborted, undefined, '', 3_000), 'error');
});
