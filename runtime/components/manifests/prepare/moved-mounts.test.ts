import t from 'tap';
import { objectOf } from '../testing/releases.ts';
import { findAbandoned } from './abandoned-claims.ts';

const claim = { persistentVolumeClaim: { claimName: 'data' } };
function writer(volume: object, subPath?: string, kind = 'Deployment', mountPath = '/data', image = 'a') {
  const containers = [{ name: 'c', image, volumeMounts: [{ name: 'v', mountPath, subPath }] }];
  const template = { spec: { containers, volumes: [{ name: 'v', ...volume }] } };
  return objectOf(kind, 'shop', { spec: { template } }, kind === 'Job' ? 'batch/v1' : 'apps/v1');
}

t.test('a program does not get an empty folder in place of its data', async (t) => {
  const titles = (...after: ReturnType<typeof writer>[]) =>
    findAbandoned([writer(claim)], after)
      .map(({ title }) => title)
      .join();
  t.match(
    titles(writer({ emptyDir: {} })),
    /an emptyDir at \/data, and not its data in Pers.* default\/data/,
  );
  t.match(titles(writer(claim, 'new')), /another subPath/);
  t.equal(titles(writer(claim, 'new'), writer(claim, undefined, 'Job')), '', 'a Job can move the data');
  const at = (path: string, image?: string) => titles(writer(claim, undefined, 'Deployment', path, image));
  t.match(at('/date'), /no volume at \/data/);
  t.match(at('/date', 'b'), /no volume at \/data/, 'also together with a new image');
  t.equal(at('/data/'), '', 'the same folder');
  t.equal(titles(writer(claim)), '');
  t.equal(titles(), '');
});
