import t from 'tap';
import { forwardingSchema, managementFromSchema, readPlace } from './boundary-schema.ts';

t.test('readPlace writes ranges in one form, and accepts no text that would change the rules', async (t) => {
  t.strictSame(['192.0.2.7/24', 'FD00:0::1', 'eth0.10', 'wg*'].map(readPlace), [
    { kind: 'range', family: 4, text: '192.0.2.0/24' },
    { kind: 'range', family: 6, text: 'fd00::1/128' },
    { kind: 'card', name: 'eth0.10' },
    { kind: 'card', name: 'wg*' },
  ]);
  for (const text of ['', '*', '192.0.2', '192.0.2.0/33', '::ffff:192.0.2.1', 'eth0" accept', 'a'.repeat(16)])
    t.equal(readPlace(text), null, text);
});

t.test('the settings refuse entries that could have no effect', async (t) => {
  const faultOf = (from: string, to: string) => forwardingSchema.safeParse([{ from, to }]).error?.message;
  t.equal(faultOf('eth0', 'fd00::/64'), undefined);
  t.match(faultOf('192.0.2.0/24', 'fd00::/64'), /one entry for IPv4 and one for IPv6/);
  t.match(faultOf('pods', 'eth0'), /need no entry/);
  t.match(managementFromSchema.safeParse([]).error?.message, /shut out all operators/);
});
