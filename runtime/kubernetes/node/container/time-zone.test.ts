import t from 'tap';
import { withTimeZone } from './time-zone.ts';

const containerPath = '/usr/share/zoneinfo/Europe/Berlin';
const inBerlin = (config: Parameters<typeof withTimeZone>[0]) =>
  withTimeZone(config, 'Europe/Berlin', () => '/zone');

t.test('withTimeZone gives a container the zone and its file, unless it has its own', async (t) => {
  const envs = [{ key: 'TZ', value: 'Europe/Berlin' }];
  t.strictSame(inBerlin({}), { envs, mounts: [{ containerPath, hostPath: '/zone', readonly: true }] });
  const own = { envs: [{ key: 'TZ', value: 'UTC' }] };
  t.strictSame(inBerlin(own), own);
  const mounts = [{ containerPath: '/usr/share' }];
  t.strictSame(inBerlin({ mounts }), { envs, mounts });
  t.strictSame(withTimeZone({}, undefined), {});
  t.strictSame(withTimeZone({}, 'Nowhere/Town'), {});
});
