import t from 'tap';
import { withTimeZone } from './time-zone.ts';

const containerPath = '/usr/share/zoneinfo/Europe/Berlin';
const inBerlin = (config: Parameters<typeof withTimeZone>[0]) =>
  withTimeZone(config, 'Europe/Berlin', () => '/zone');

t.test('withTimeZone gives a container the zone and its file, unless it has its own', async (t) => {
  const envs = [{ key: 'TZ', value: 'Europe/Berlin' }];
  t.strictSame(inBerlin({}), { envs, mounts: [{ containerPath, hostPath: '/zone', readonly: true }] });
  const own = { envs: [{ key: 'TZ', value: 'Asia/Tokyo' }] };
  const ofTokyo = { containerPath: '/usr/share/zoneinfo/Asia/Tokyo', hostPath: '/zone', readonly: true };
  t.strictSame(inBerlin(own), { ...own, mounts: [ofTokyo] });
  t.strictSame(
    withTimeZone(own, undefined, () => '/zone'),
    own,
  );
  const outside = { envs: [{ key: 'TZ', value: '../../../etc/shadow' }] };
  t.strictSame(inBerlin(outside), outside);
  const mounts = [{ containerPath: '/usr/share' }];
  t.strictSame(inBerlin({ mounts }), { envs, mounts });
  t.strictSame(withTimeZone({}, undefined), {});
  t.strictSame(withTimeZone({}, 'Nowhere/Town'), {});
});
