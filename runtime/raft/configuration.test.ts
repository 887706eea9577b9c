import t from 'tap';
import { fc } from '../testing/fast-check.ts';
import {
  configurationFault,
  decodeConfiguration,
  encodeConfiguration,
  leaveJoint,
  transitionTo,
} from './configuration.ts';
import { nodeIds, voters } from './testing/network.ts';
import type { Configuration } from './types.ts';

t.test('encodeConfiguration produces the expected bytes', async (t) => {
  const bytes = encodeConfiguration({ voters: nodeIds('ab'), outgoing: nodeIds('c'), learners: [] });
  t.equal(Buffer.from(bytes).toString('hex'), '01000201610162000101630000');
});

t.test('decodeConfiguration reverses encodeConfiguration', async () => {
  const ids = fc.uniqueArray(fc.stringMatching(/^[0-9a-f]{16}$/), { minLength: 1, maxLength: 12 });
  await fc.assert(
    fc.property(ids, fc.nat(), fc.nat(), (all, one, two) => {
      const cut = 1 + (one % all.length);
      const configuration = {
        voters: all.slice(0, cut),
        outgoing: all.slice(two % all.length),
        learners: all.slice(cut),
      } as unknown as Configuration;
      const decoded = decodeConfiguration(encodeConfiguration(configuration));
      return JSON.stringify(decoded) === JSON.stringify(configuration);
    }),
  );
});

t.test(
  'decodeConfiguration returns null for shortened bytes, additional bytes and an unknown version',
  async (t) => {
    const bytes = encodeConfiguration(voters('abc', 'd'));
    for (let length = 0; length < bytes.length; length++)
      t.equal(decodeConfiguration(bytes.subarray(0, length)), null);
    t.equal(decodeConfiguration(Uint8Array.of(...bytes, 0)), null);
    t.equal(decodeConfiguration(Uint8Array.of(2, ...bytes.subarray(1))), null);
  },
);

t.test('decodeConfiguration returns null or a valid configuration for any input', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 64 }), (bytes) => {
      const decoded = decodeConfiguration(bytes);
      return decoded === null || configurationFault(decoded, true) === null;
    }),
  );
});

t.test('transitionTo changes one voter directly, and several through a joint configuration', async (t) => {
  const current = voters('abc', 'd');
  t.same(transitionTo(current, { voters: nodeIds('dcba'), learners: [] }), voters('abcd'));
  t.same(transitionTo(current, { voters: nodeIds('ab'), learners: nodeIds('d') }), voters('ab', 'd'));
  const joint = transitionTo(current, { voters: nodeIds('abd'), learners: nodeIds('c') });
  t.same(joint, { voters: nodeIds('abd'), outgoing: nodeIds('abc'), learners: nodeIds('c') });
  t.same(leaveJoint(joint), voters('abd', 'c'));
});
