/**
 * Makes a signer that reuses the signatures of a finished image. With this signer, anybody can rebuild a
 * signed image without having its keys.
 */
import type { SignedDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import { attachSignature, splitSignature } from '../../base/formats/pe/signature.ts';
import { signatureFits } from './authenticode.ts';
import type { EnrolmentFiles } from './enrolment.ts';
import { isSignedBy, type KeyKind } from './image-keys.ts';
import type { Signer } from './signer.ts';

export interface ImageSignatures {
  readonly kind: KeyKind;
  readonly publicKeyPem: string;
  readonly updateKey?: string | undefined;
  readonly enrolment: EnrolmentFiles;
  /** The image's signed programs. */
  readonly programs: readonly Uint8Array[];
  /** The signatures of the image's files. */
  readonly fileSignatures: readonly Uint8Array[];
  /** The signed root document in the image. Undefined if the image has no update source. */
  readonly updateRoot: SignedDocument | undefined;
}

export function reuseSignatures(image: ImageSignatures): Signer {
  const signatures = image.programs.flatMap((program) => splitSignature(program).signature ?? []);
  return {
    kind: image.kind,
    publicKeyPem: image.publicKeyPem,
    updateKey: image.updateKey,
    enrolment: image.enrolment,
    ...(image.updateRoot === undefined ? {} : { updateRoot: image.updateRoot }),
    signProgram: (_name, program) => {
      // If the program differs from the one in the finished image, no signature matches. In that case, attach
      // any of the signatures. They all have the same length, so everything after the program keeps its
      // position, and a comparison of the images shows a difference only in this program.
      const fitting = signatures.find((signature) => signatureFits(signature, program));
      return attachSignature(program, fitting ?? signatures[0] ?? new Uint8Array());
    },
    signFile: (bytes) =>
      image.fileSignatures.find((one) => isSignedBy(image.publicKeyPem, bytes, one)) ?? new Uint8Array(64),
  };
}
