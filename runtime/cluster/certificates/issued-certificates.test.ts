import t from 'tap';
import type { NodeId } from '../../raft/types.ts';
import { IssuedCertificates } from './issued-certificates.ts';

const id = 'a'.repeat(16) as NodeId;

t.test(
  'IssuedCertificates answers the second attempt of a machine with the certificate of the first attempt',
  async (t) => {
    const issued = new IssuedCertificates();
    const first = Promise.withResolvers<string>();
    const attempts = [
      issued.provide(id, 'CA', () => first.promise),
      issued.provide(id, 'CA', async () => 'another one'),
    ];
    first.resolve('the first one');
    t.same(await Promise.all(attempts), ['the first one', 'the first one']);
    t.equal(
      await issued.provide(id, 'CA', async () => 'another one'),
      'the first one',
      'a later attempt gets the certificate that was already issued',
    );
  },
);

t.test(
  'IssuedCertificates issues a new certificate after a change of the CA, after a failure, and after ten minutes',
  async (t) => {
    let now = 0;
    const issued = new IssuedCertificates(() => now);
    await t.rejects(
      issued.provide(id, 'CA', async () => {
        throw new Error('no space');
      }),
      /no space/,
    );
    t.equal(await issued.provide(id, 'CA', async () => 'second'), 'second');
    t.equal(await issued.provide(id, 'other CA', async () => 'third'), 'third');
    now += 600_000;
    t.equal(await issued.provide(id, 'other CA', async () => 'fourth'), 'fourth');
  },
);
