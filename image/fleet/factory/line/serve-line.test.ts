import { rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import t, { type Test } from 'tap';
import { sendReport } from '../../../../runtime/machine/installer/report-to-factory.ts';
import { parseCsv } from '../csv.ts';
import { Line } from './line.ts';
import { serveLine } from './serve-line.ts';
import { recordOf, tableOf } from './show-line.ts';

const machines = ['PC 1', '00123'].map((serial, index) => ({
  serial,
  id: `id${index}`,
  name: `pos-${index}`,
  site: 'shop',
  files: { 'trivet.yaml': `secret of ${serial}` },
}));
const good = {
  kind: 'tested' as const,
  serial: 'PC 1',
  version: 'shop 2',
  faults: [],
  remarks: [],
  missingDevices: [],
};
const card = '52:54:00:00:00:01';

async function serve(t: Test, directory: string, startsFromBios = true) {
  const files = {
    kernel: import.meta.filename,
    initrd: import.meta.filename,
    commandLine: 'quiet',
    version: 'shop 1',
    imageId: 'abc',
    startsFromBios,
  };
  const line = new Line({ directory, machines, image: files, withoutDevices: ['scale'], onChange: () => {} });
  const errors: string[] = [];
  const server = await serveLine({
    address: '127.0.0.1',
    prefix: 8,
    port: 0,
    line,
    files,
    onError: (text) => errors.push(text),
  });
  t.teardown(() => server.close().closeAllConnections());
  const base = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  /** Returns the token in the script; null if the machine is sent to its next boot device. */
  const boot = async (serial: string, more: Record<string, string> = {}): Promise<string | null> => {
    // As iPXE writes it.
    const query = `${new URLSearchParams({ card, platform: 'efi', ...more })}&serial=${encodeURI(serial)}`;
    return (
      /^kernel \S+\/(\w{32})\/kernel quiet /m.exec(
        await (await fetch(`${base}/boot?${query}`)).text(),
      )?.[1] ?? null
    );
  };
  const report = (token: string | null, one: Parameters<typeof sendReport>[1]) =>
    sendReport(`${base}/${token}/report`, one);
  const status = async (file: string) => (await fetch(`${base}/${file}`)).status;
  return { line, errors, boot, report, status };
}

t.test(
  'a machine gets its bundle after its test, and never again, also from a restarted command',
  async (t) => {
    const directory = t.testdir();
    const { line, boot, report, status } = await serve(t, directory);
    const token = await boot(' PC 1 ');
    t.equal(await status(`${token}/initrd`), 200);
    await report(token, { kind: 'installing', text: 'Writing: 20 %' });
    t.equal(await boot('PC 1'), token, 'after a power cut, it gets the installer again');
    await report(token, { kind: 'installed', text: '' });
    t.equal(await boot('PC 1'), null, 'it starts from its disk');
    t.strictSame(await report(token, good), { files: { 'trivet.yaml': 'secret of PC 1' } });
    t.ok((await report(token, good)).files, 'the first answer may have been lost');
    await report(token, { kind: 'finished' });
    t.has(line.rows()[0], { progress: { step: 'passed', version: 'shop 2' } });
    const again = await serve(t, directory);
    t.equal(await again.boot('PC 1'), null);
    t.equal(await again.status(`${token}/initrd`), 404);
    t.strictSame(await again.report(token, good), { failure: 'this serial number has its bundle already' });
  },
);

t.test('other machines get nothing, and the table names them', async (t) => {
  const { line, boot, report, status } = await serve(t, t.testdir(), false);
  for (const serial of ['other', '', 'To be filled by O.E.M.']) t.equal(await boot(serial), null);
  t.equal(await boot('PC 1', { card: 'x\nshell' }), null);
  t.ok(await boot('PC 1'));
  t.equal(await boot('PC 1', { card: '52:54:00:00:00:02' }), null);
  t.equal(await boot('00123', { platform: 'pcbios' }), null);
  await t.rejects(report('0'.repeat(32), good), /without this machine/);
  for (const file of ['', 'x/kernel', '/initrd', '../../etc/passwd']) t.equal(await status(file), 404);
  t.match(tableOf(line.rows(), line.strangers, 10), [
    /^SERIAL/,
    /^PC 1 +pos-0 +loading +refused the same serial number from 52:54:00:00:00:02$/,
    /^00123 +pos-1 +failed +This image has encrypted data, and needs UEFI/,
    /^0 of 2 passed, 1 failed, 0 not seen; not in the batch: other, none \(52:54/,
  ]);
});

t.test('a serial number keeps its + and &', async (t) => {
  const { line, boot } = await serve(t, t.testdir());
  await boot('AB+12&3 %');
  t.strictSame([...line.strangers], ['AB+12&3 %']);
});

t.test('a new card is served as soon as the machine’s file is deleted', async (t) => {
  const directory = t.testdir();
  const { boot, report } = await serve(t, directory);
  const old = await boot('PC 1');
  rmSync(`${directory}/installation/id0.json`);
  t.ok(await boot('PC 1', { card: '52:54:00:00:00:02' }));
  await t.rejects(report(old, good), /start it from the network/);
});

t.test('a machine with a fault gets no bundle, and may try again', async (t) => {
  const { line, boot, report } = await serve(t, t.testdir());
  const token = await boot('PC 1');
  const failures = [
    [{ faults: ['disk: it does not answer'] }, 'disk: it does not answer'],
    [
      { missingDevices: ['scale', 'printer'] },
      'the device printer is missing (if only the site has it: --without-device printer)',
    ],
    [{ serial: '00123' }, 'the machine has the serial number 00123'],
  ] as const;
  for (const [fault, failure] of failures)
    t.strictSame(await report(token, { ...good, ...fault } as never), { failure });
  await report(token, { kind: 'finished' });
  t.equal(line.rows()[0]?.progress?.step, 'failed');
  t.ok((await report(token, { ...good, missingDevices: ['scale'], remarks: ['link: slow'] })).files);
});

t.test('nothing is handed out unless the step is saved, and a damaged step stops the command', async (t) => {
  const directory = t.testdir();
  const { errors, boot, report } = await serve(t, directory);
  const token = await boot('PC 1');
  writeFileSync(`${directory}/installation/id1.json`, '{');
  await t.rejects(serve(t, directory), /id1.json is damaged.*00123/);
  rmSync(`${directory}/installation`, { recursive: true });
  await t.rejects(report(token, good), /cannot save/);
  t.match(errors, [/ENOENT/]);
});

t.test('the record has no cell that a spreadsheet runs or turns into a number', async (t) => {
  const { line, boot, report } = await serve(t, t.testdir());
  await report(await boot('PC 1'), { kind: 'refused', text: '=1+1;@SUM(A1), "a"\n-2' });
  const [, first, second] = parseCsv(recordOf(line.rows()).slice(1)).rows;
  t.strictSame(first?.cells.slice(0, 6), [
    'PC 1',
    'shop',
    'pos-0',
    'shop 1',
    'failed',
    `'=1+1;'@SUM(A1), "a" -2`,
  ]);
  t.strictSame([second?.exact[0], second?.cells[4]], ['="00123"', 'not seen']);
});
