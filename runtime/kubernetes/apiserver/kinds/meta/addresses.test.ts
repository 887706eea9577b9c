import { isIP } from 'node:net';
import t from 'tap';
import { readAddress, readRange } from '../../../../base/ip-address.ts';
import { fc } from '../../../../testing/fast-check.ts';
import { describeErrors } from '../testing/strategy-steps.ts';
import { checkAddress, checkOrdinaryAddress, checkRangeOfAddresses, warnOfAddress } from './addresses.ts';

t.test('readAddress accepts the same addresses as Kubernetes', async (t) => {
  for (const [text, family] of [
    ['10.0.0.1', 4],
    // Kubernetes accepts leading zeros, because earlier versions did.
    ['010.000.0.1', 4],
    ['::1', 6],
    ['2001:db8::ffff', 6],
    ['1:2:3:4:5:6:7:8', 6],
    ['::ffff:1.2.3.4', 4],
    ['64:ff9b::1.2.3.4', 6],
    ['256.0.0.1', undefined],
    ['1.2.3', undefined],
    ['1:2:3:4:5:6:7:8::', undefined],
    ['1::2::3', undefined],
    ['1.2.3.4::', undefined],
    ['12345::', undefined],
    [':1', undefined],
    ['', undefined],
  ] as const) {
    t.equal(readAddress(text)?.family, family, text);
  }
});

t.test('readAddress accepts the same IPv6 addresses as Node.js', async () => {
  await fc.assert(fc.property(fc.ipV6(), (text) => isIP(text) === 0 || readAddress(text) !== null));
  const garbage = fc.string({ unit: fc.constantFrom(':', '.', '1', 'f', 'g'), maxLength: 20 });
  await fc.assert(
    fc.property(garbage, (text) => isIP(text) !== 0 || !text.includes(':') || readAddress(text) === null),
  );
});

t.test('readRange accepts only an address with a prefix length that its family allows', async (t) => {
  t.equal(readRange('10.0.0.0/24')?.length, 24);
  t.equal(readRange('fd00::/108')?.family, 6);
  for (const text of ['10.0.0.0', '10.0.0.0/33', 'fd00::/129', '/8', '10.0.0.0/-1']) {
    t.equal(readRange(text), null, text);
  }
});

t.test('invalid addresses are refused with the messages of kube-apiserver', async (t) => {
  t.same(describeErrors(checkAddress('x', 'ip')), [
    'ip: Invalid value: "x": must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)',
  ]);
  t.same(describeErrors(checkRangeOfAddresses('x', 'r')), [
    'r: Invalid value: "x": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)',
  ]);
  for (const [address, why] of [
    ['0.0.0.0', 'may not be unspecified (0.0.0.0)'],
    ['::', 'may not be unspecified (::)'],
    ['127.9.9.9', 'may not be in the loopback range (127.0.0.0/8, ::1/128)'],
    ['::1', 'may not be in the loopback range (127.0.0.0/8, ::1/128)'],
    ['169.254.0.1', 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'],
    ['fe90::1', 'may not be in the link-local range (169.254.0.0/16, fe80::/10)'],
    ['224.0.0.9', 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'],
    ['ff02::1', 'may not be in the link-local multicast range (224.0.0.0/24, ff02::/10)'],
  ] as const) {
    t.same(describeErrors(checkOrdinaryAddress(address, 'ip')), [`ip: Invalid value: "${address}": ${why}`]);
  }
  t.same(checkOrdinaryAddress('10.0.0.1', 'ip'), []);
});

t.test('warnOfAddress warns of addresses that are written in an unusual way', async (t) => {
  for (const address of ['10.0.0.1', '2001:db8::1', '::1', '::', '1::', '1:0:2:3:4:5:6:7', 'None', '']) {
    t.same(warnOfAddress(address, 'ip'), [], address);
  }
  t.same(warnOfAddress('010.0.0.1', 'ip'), [
    'ip: non-standard IP address "010.0.0.1" is invalid: use "10.0.0.1"',
  ]);
  for (const [address, canonical] of [
    ['2001:DB8::1', '2001:db8::1'],
    ['2001:db8:0:0:1:0:0:1', '2001:db8::1:0:0:1'],
    ['1:0:0:2:0:0:0:3', '1:0:0:2::3'],
  ] as const) {
    t.same(warnOfAddress(address, 'ip'), [
      `ip: IPv6 address "${address}" should be in RFC 5952 canonical format ("${canonical}")`,
    ]);
  }
});
