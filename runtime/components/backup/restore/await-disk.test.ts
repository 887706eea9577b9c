import { existsSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { diskMark, diskRecordsFile } from '../../../base/files/disk-records.ts';
import type { Config } from '../../../config/schema.ts';
import { awaitDisk } from './await-disk.ts';

t.test('a blank machine requests the disk with the backups, and says why it is missing', async (t) => {
  const dataDirectory = t.testdir({ pods: { disks: { usb: {} } } });
  const [request, pods] = [`${dataDirectory}/request`, `${dataDirectory}/pods`];
  const config = {
    dataDirectory,
    admin: { socket: '' },
    containers: { request },
    node: { disks: [{ name: 'usb' }] },
  };
  const wait = (directory: string) =>
    awaitDisk(config as unknown as Config, directory, new AbortController().signal);
  await wait('/mnt/other');
  t.notOk(existsSync(request));
  writeFileSync(
    diskRecordsFile(pods),
    JSON.stringify([
      { name: 'usb', use: ['backups'], uuid: null, isFormatted: false, problem: 'no disk matches.' },
    ]),
  );
  await t.rejects(wait(`${pods}/disks/usb`), /no disk matches/);
  t.ok(existsSync(request));
  writeFileSync(`${pods}/disks/usb/${diskMark}`, '');
  await t.resolves(wait(`${pods}/disks/usb`));
});
