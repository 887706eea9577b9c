/**
 * The boot loader's files in the root file system. An update carries them to the machine, where
 * `runtime/machine/updates/boot-loader/` copies the program to the boot partition.
 */
import {
  descriptionName,
  type LoaderDescription,
  programName,
} from '../../../runtime/machine/updates/boot-loader/description.ts';
import { devicePaths } from '../../../runtime/machine/updates/device.ts';
import type { BuildContext } from '../context.ts';
import { digestOf, readProgramSignature } from '../signing/authenticode.ts';
import type { LoaderContext } from './uefi.ts';
import { bootLoaderPaths, signBootLoader } from './uefi.ts';

/** Returns the contents of the files, by their paths in the root. */
export async function rootLoaderFiles(
  context: LoaderContext & Pick<BuildContext, 'encryptsData'>,
): Promise<Readonly<Record<string, string | Uint8Array>>> {
  const { architecture, encryptsData } = context;
  const program = await signBootLoader(context);
  const description: LoaderDescription = {
    // Reverse the order, so that the copy that firmware starts by default is replaced last.
    copies: bootLoaderPaths(architecture).toReversed(),
    certificate: readProgramSignature(program)!.certificate.raw.toString('base64'),
    digest: digestOf(program).toString('hex'),
    encryptsData,
  };
  const directory = devicePaths.bootLoader.slice(1);
  return {
    [`${directory}/${programName}`]: program,
    [`${directory}/${descriptionName}`]: `${JSON.stringify(description, null, 2)}\n`,
  };
}
