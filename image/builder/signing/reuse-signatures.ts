/**
 * Makes a signer that reuses the signatures of a finished image. With this signer, anybody can rebuild a
 * signed image without having its keys.
 */
import { isDetachedSignature } from '../../../runtime/machine/updates/boot-loader/signed-data.ts';
import { attachSignature, splitSignature } from '../../base/formats/pe/signature.ts';
import { signatureFits } from './authenticode.ts';
import { readEnrolmentFile } from './enrolment.ts';
import { isSignedBy } from './image-keys.ts';
import type { Signer } from './signer.ts';

export interface ImageSignatures extends Omit<Signer, 'signProgram' | 'signModule' | 'signFile'> {
  /** The image's signed programs. */
  readonly programs: readonly Uint8Array[];
  /** The signatures of the image's files. */
  readonly fileSignatures: readonly Uint8Array[];
  /** The signatures of the modules from `kernel.drivers`. */
  readonly moduleSignatures?: readonly Uint8Array[];
}

export function reuseSignatures(image: ImageSignatures): Signer {
  const { programs, fileSignatures, moduleSignatures = [], ...keys } = image;
  const signatures = programs.flatMap((program) => splitSignature(program).signature ?? []);
  return {
    ...keys,
    signProgram: (_name, program) => {
      // If the program differs from the one in the finished image, no signature matches. In that case, attach
      // any of the signatures. They all have the same length, so everything after the program keeps its
      // position, and a comparison of the images shows a difference only in this program.
      const fitting = signatures.find((signature) => signatureFits(signature, program));
      return attachSignature(program, fitting ?? signatures[0] ?? new Uint8Array());
    },
    signModule: (module) =>
      moduleSignatures.find((one) =>
        isDetachedSignature(module, one, readEnrolmentFile(keys.enrolment.db)),
      ) ?? new Uint8Array(),
    signFile: (bytes) =>
      fileSignatures.find((one) => isSignedBy(keys.publicKeyPem, bytes, one)) ?? new Uint8Array(64),
  };
}
