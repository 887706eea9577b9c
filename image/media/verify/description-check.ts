/** Checks the image's description of itself, and the key with which a device checks updates. */

import { developmentKeys } from '../../builder/signing/development-keys.ts';
import { runTool, type Tools } from '../../builder/tools/tools.ts';
import type { ImageFile } from '../inspect/image-file.ts';
import { expectedPublicKey, type KeySource } from './expected-keys.ts';
import { type CheckResult, failed, fetchAgain, passed, runCheck } from './result.ts';

const name = 'description';

/** @param root the file with the root file system. */
export async function checkDescription(
  tools: Tools,
  image: ImageFile,
  root: string,
  source: KeySource,
): Promise<CheckResult> {
  const expected = await expectedPublicKey(image, source);
  return runCheck(name, async () => {
    const { name: imageName, version, keys, publicKey } = await readDescription(tools, root);
    const isDevelopment = publicKey === (await developmentKeys()).publicKeyPem;
    if ((keys === 'development') !== isDevelopment) {
      return failed(
        name,
        `image.json says that the image has "${keys}" keys, but the public key in it shows the opposite`,
        fetchAgain,
      );
    }
    if (expected !== null && publicKey !== expected.key) {
      return failed(
        name,
        `devices would accept updates that are signed with a key other than ${expected.trust}`,
        'do not use this image',
      );
    }
    const whose = isDevelopment
      ? 'everybody (development keys)'
      : 'anybody with the private key for image.pub';
    return passed(name, `${imageName} ${version}; devices accept updates from ${whose}`);
  });
}

/**
 * Returns the content of image.json.
 * @param root the file with the root file system.
 */
export async function readDescription(
  tools: Tools,
  root: string,
): Promise<Readonly<Record<string, unknown>>> {
  const { stdout } = await runTool(tools, 'dump.erofs', ['--cat', '--path=/usr/lib/trivet/image.json', root]);
  return JSON.parse(stdout) as Readonly<Record<string, unknown>>;
}
