import path from 'node:path';
import t from 'tap';
import { descriptionSchema } from '../../../runtime/machine/updates/boot-loader/description.ts';
import { askSecureBoot } from '../../../runtime/machine/updates/boot-loader/secure-boot.ts';
import { writeVariables } from '../../../runtime/machine/updates/testing/firmware.ts';
import { architectureOf } from '../../base/architecture.ts';
import { smallExecutable } from '../../base/formats/pe/testing/small-executable.ts';
import { placeText } from '../root/place.ts';
import { developmentKeys } from '../signing/development-keys.ts';
import { signerOf } from '../signing/signer.ts';
import { rootLoaderFiles, uefiFiles } from './uefi.ts';

t.test(
  'rootLoaderFiles gives the boot loader of the boot partition, and describes its signature',
  async (t) => {
    const packageTree = t.testdir({ efivars: {} });
    const architecture = architectureOf('arm64');
    const signer = signerOf(await developmentKeys());
    await placeText(packageTree, 'usr/lib/systemd/boot/efi/systemd-bootaa64.efi', smallExecutable());
    const files = await rootLoaderFiles({ packageTree, architecture, signer, encryptsData: false });
    const text = files['usr/lib/trivet/boot-loader/loader.json'] as string;
    const description = descriptionSchema.parse(JSON.parse(text));
    t.same(description.copies, ['EFI/systemd/systemd-bootaa64.efi', 'EFI/BOOT/BOOTAA64.EFI']);

    const content = files['usr/lib/trivet/boot-loader/loader.efi'];
    const onBootPartition = await uefiFiles({ packageTree, architecture, signer });
    for (const target of description.copies)
      t.same(
        onBootPartition.find((file) => file.target === target),
        { target, content },
      );

    // The file has a date (16 bytes), then a signature that begins with its own size, and then the variable's
    // content.
    const enrolled = (file: Uint8Array): Uint8Array => file.subarray(16 + Buffer.from(file).readUInt32LE(16));
    const efivars = path.join(packageTree, 'efivars');
    writeVariables(efivars, { state: Uint8Array.of(1), db: enrolled(signer.enrolment.db) });
    t.equal(askSecureBoot(efivars, description), 'accepted');
    writeVariables(efivars, { db: enrolled(signer.enrolment.KEK) });
    t.equal(askSecureBoot(efivars, description), 'untrusted');
  },
);
