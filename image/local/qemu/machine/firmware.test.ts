import { statSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { architectureNames } from '../../../base/architecture.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { boardOf } from './board.ts';
import { findHostFirmware, provideFirmware } from './firmware.ts';

t.test('provideFirmware takes every file from the cache', async (t) => {
  for (const name of architectureNames)
    for (const file of Object.values(await provideFirmware(boardOf(name)))) {
      t.ok(file.startsWith(openCache().directory), file);
      t.ok(statSync(file).size > 500_000);
    }
});

t.test('findHostFirmware passes over firmware that cannot start an unsigned image', async (t) => {
  const root = t.testdir({
    bin: { 'qemu-system-x86_64': '', 'qemu-system-aarch64': '' },
    share: { qemu: { firmware: { '00-damaged.json': '{' } } },
    'CODE.4m.fd': '',
    'VARS.4m.fd': '',
    other: '',
  });
  const describe = (name: string, code: string, format: string, features: string[]) =>
    writeFileSync(
      `${root}/share/qemu/firmware/${name}.json`,
      JSON.stringify({
        'interface-types': ['uefi'],
        mapping: {
          executable: { filename: `${root}/${code}`, format },
          'nvram-template': { filename: `${root}/VARS.4m.fd`, format },
        },
        targets: [{ architecture: 'x86_64' }],
        features,
      }),
    );
  describe('10-secure', 'other', 'raw', ['requires-smm']);
  describe('20-qcow2', 'other', 'qcow2', []);
  describe('30-removed', 'missing', 'raw', []);
  describe('40-plain', 'CODE.4m.fd', 'raw', ['acpi-s3']);
  t.strictSame(findHostFirmware(boardOf('x86_64'), `${root}/bin`), {
    code: `${root}/CODE.4m.fd`,
    variables: `${root}/VARS.4m.fd`,
  });
  t.equal(findHostFirmware(boardOf('arm64'), `${root}/bin`), null);
});
