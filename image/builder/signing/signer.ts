/** Signs during a build, either with keys or with the signatures of an earlier build of the same image. */
import { signDetached } from '../../../runtime/machine/updates/boot-loader/signed-data.ts';
import type { SignedDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import { signProgram } from './authenticode.ts';
import { type EnrolmentFiles, makeEnrolmentFiles } from './enrolment.ts';
import { type ImageKeys, signFile } from './image-keys.ts';

export interface Signer extends Pick<ImageKeys, 'kind' | 'publicKeyPem' | 'updateKey'> {
  readonly enrolment: EnrolmentFiles;
  /** The newest root document of the update source. Left out if the image has no update source. */
  readonly updateRoot?: SignedDocument | undefined;
  /** @param name the program's name for error messages. */
  signProgram(name: string, program: Uint8Array): Uint8Array;
  /** Returns the signature of a kernel module, made with the key that signs the kernel image. */
  signModule(module: Uint8Array): Uint8Array;
  /** Returns the raw Ed25519 signature. */
  signFile(bytes: Uint8Array): Uint8Array;
}

export function signerOf(keys: ImageKeys): Signer {
  return {
    kind: keys.kind,
    publicKeyPem: keys.publicKeyPem,
    updateKey: keys.updateKey,
    enrolment: makeEnrolmentFiles(keys.secureBoot),
    signProgram: (name, program) => signProgram(keys.secureBoot.db, name, program),
    signModule: (module) => signDetached(keys.secureBoot.db, module),
    signFile: (bytes) => signFile(keys, bytes),
  };
}
