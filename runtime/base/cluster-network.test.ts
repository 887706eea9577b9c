import t from 'tap';
import { fc } from '../testing/fast-check.ts';
import {
  addressIn,
  addressText,
  isClusterLink,
  machineInterfaces,
  overlap,
  readAddressRange,
  usualRanges,
} from './cluster-network.ts';

t.test('readAddressRange reads IPv4 ranges, and returns null for other texts', async (t) => {
  t.same(readAddressRange('10.42.7.9/16'), { first: 170_524_672, size: 65_536, text: '10.42.0.0/16' });
  t.equal(readAddressRange('255.255.255.255/32')?.text, '255.255.255.255/32');
  t.equal(readAddressRange('1.2.3.4/0')?.text, '0.0.0.0/0');
  for (const text of ['', '10.42.0.0', '10.42.0.0/33', '256.0.0.0/8', 'fd00::/64', ' 10.0.0.0/8', '10.0.0/8'])
    t.equal(readAddressRange(text), null, text);
});

t.test('overlap is true exactly if an address is in both ranges', async () => {
  const range = fc
    .tuple(fc.integer({ min: 0, max: 63 }), fc.integer({ min: 26, max: 32 }))
    .map(([last, length]) => readAddressRange(`10.0.0.${last}/${length}`)!);
  const addressesOf = ({ first, size }: { first: number; size: number }): readonly string[] =>
    Array.from({ length: size }, (_, index) => addressText(first + index));
  await fc.assert(
    fc.property(range, range, (one, other) => {
      const common = addressesOf(one).some((address) => addressesOf(other).includes(address));
      return overlap(one, other) === common;
    }),
  );
});

t.test('addressIn returns an address by its number', async (t) => {
  t.equal(addressIn(usualRanges.services, 10), '10.96.0.10');
  t.equal(addressIn('10.42.0.0/16', 65_535), '10.42.255.255');
  t.throws(() => addressIn('10.42.0.0/24', 256), /has no address number 256/);
});

t.test('machineInterfaces leaves out the links and addresses that the cluster has made', async (t) => {
  const all = {
    lo: [
      { address: '127.0.0.1', internal: true },
      { address: '10.42.1.1', internal: true },
      { address: '169.254.0.53', internal: true },
      { address: '::1', internal: true },
    ],
    eth0: [{ address: '192.0.2.7', internal: false }],
    pod0123456789a: [{ address: 'fe80::1', internal: false }],
    trivet0: [{ address: 'fd00::1', internal: false }],
  };
  t.same(machineInterfaces(all), {
    lo: [
      { address: '127.0.0.1', internal: true },
      { address: '::1', internal: true },
    ],
    eth0: [{ address: '192.0.2.7', internal: false }],
  });
  for (const name of ['wg0', 'podman0']) t.notOk(isClusterLink(name), name);
});
