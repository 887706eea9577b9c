import { randomBytes, sign } from 'node:crypto';
import t from 'tap';
import * as z from 'zod';
import { joinKeyStates } from '../keys/machine-key.ts';
import { healthyReport, makeSite } from '../testing/reports.ts';
import { open, readPreface, seal } from './envelope.ts';
import { makeReaderKey } from './keys.ts';
import { openReport, sealReport } from './report.ts';

const [oslo, rome] = [makeSite('oslo'), makeSite('rome')];
const [desk, job] = [makeReaderKey(), makeReaderKey()];
const readers = [desk.publicKey, job.publicKey];
const report = healthyReport('oslo');
const file = sealReport(report, oslo.signer, readers);
const asOslo = { kind: 'report', site: 'oslo', signer: oslo.signer, readers } as const;

t.test('openReport gives the report to each reader, and to nobody else', async (t) => {
  for (const reader of [desk, job]) t.strictSame(openReport(file, oslo.entry, reader), report);
  t.throws(() => openReport(file, oslo.entry, rome.reader), /encrypted for another key/);
  t.strictSame(openReport(seal({ ...report, later: 1 }, asOslo), oslo.entry, desk), report);
});

t.test('openReport refuses truncated, changed and huge files', async (t) => {
  for (const at of [0, 10, 64, 500, file.length - 1]) {
    t.throws(() => openReport(file.subarray(0, at), oslo.entry, desk), /cannot be trusted/);
    t.throws(
      () => openReport(Buffer.from(file.with(at, file[at]! ^ 1)), oslo.entry, desk),
      /cannot be trusted/,
    );
  }
  t.throws(() => openReport(randomBytes(100_000), oslo.entry, desk), /larger than 64 KiB/);
  t.throws(() => seal('x'.repeat(1e6), asOslo), /too large/);
  t.throws(() => openReport(seal({ ...report, time: 9e15 }, asOslo), oslo.entry, desk), /does not know/);
});

t.test('openReport lets no site speak for another', async (t) => {
  t.throws(() => openReport(sealReport(report, rome.signer, readers), oslo.entry, desk), /cannot be trusted/);
  t.throws(
    () => openReport(seal(report, { ...asOslo, kind: 'bundle' }), oslo.entry, desk),
    /copy of another/,
  );
  t.equal(openReport(seal(healthyReport('rome'), asOslo), oslo.entry, desk).site, 'oslo');
  const renamed = Buffer.from(file.subarray(0, -64).toString('latin1').replace('"oslo"', '"rome"'), 'latin1');
  t.throws(() => openReport(Buffer.concat([renamed, sign(null, renamed, rome.signer)]), rome.entry, desk));
});

t.test(
  'a report has the fields by which the previous release knows that the site is new enough',
  async (t) => {
    const machines = report.machines.map(({ protocol: _, ...one }) => one);
    const sealed = sealReport({ ...report, machines, keys: joinKeyStates([]) }, oslo.signer, readers);
    t.has(open(sealed, z.unknown(), { ...asOslo, signer: oslo.entry.signingKey, reader: desk }), {
      machines: [{ protocol: 3 }],
      keys: { isSupported: true },
    });
    t.strictSame(readPreface(sealed), { knowsPeople: true });
  },
);
