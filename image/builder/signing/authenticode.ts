/** Signs boot programs in the form that firmware requires (Authenticode), and reads such signatures. */
import { createHash } from 'node:crypto';
import {
  decodeChildren,
  encodeContext,
  encodeDer,
  encodeObjectIdentifier,
  tag,
} from '../../../runtime/base/formats/der/der.ts';
import {
  readSignedContent,
  type SigningIdentity,
  sha256Algorithm,
  signContent,
} from '../../../runtime/machine/updates/boot-loader/signed-data.ts';
import { BuildError } from '../../base/build-error.ts';
import { attachSignature, signedPieces, splitSignature } from '../../base/formats/pe/signature.ts';

/** SPC_INDIRECT_DATA and SPC_PE_IMAGE_DATA: the signed content is the digest of a PE executable. */
const indirectData = encodeObjectIdentifier('1.3.6.1.4.1.311.2.1.4');
const imageData = encodeObjectIdentifier('1.3.6.1.4.1.311.2.1.15');
/** An empty file name. The format requires one, but no program reads it. */
const imageLink = encodeContext(0, encodeContext(2, encodeDer(0x80)));

/** @param name the program's name for error messages. */
export function signProgram(identity: SigningIdentity, name: string, program: Uint8Array): Uint8Array {
  try {
    return attachSignature(program, signContent(identity, indirectData, contentOf(digestOf(program))));
  } catch (cause) {
    throw new BuildError('damaged-input', `${name} cannot be signed: ${(cause as Error).message}.`, {
      cause,
    });
  }
}

/**
 * Returns the signer of a program, or null if it is not signed.
 * @throws Error when the signature cannot be read.
 */
export function readProgramSignature(program: Uint8Array) {
  const { signature } = splitSignature(program);
  if (signature === null) return null;
  const signed = readSignedContent(signature);
  const [, digestInfo] = decodeChildren(signed.content.content);
  const digest = decodeChildren(digestInfo?.content ?? new Uint8Array()).at(1)?.content ?? new Uint8Array();
  return {
    certificate: signed.certificate,
    /** True if the signature is valid and the signed digest is that of this program. */
    isValid: signed.isValid && digestOf(program).equals(digest),
  };
}

/** Whether a signature from `splitSignature` is valid for this program. */
export function signatureFits(signature: Uint8Array, program: Uint8Array): boolean {
  return readProgramSignature(attachSignature(program, signature))?.isValid === true;
}

/** The digest that a signature covers. Firmware also uses it in its lists of allowed and refused programs. */
export function digestOf(program: Uint8Array): Buffer {
  const hash = createHash('sha256');
  for (const piece of signedPieces(program)) hash.update(piece);
  return hash.digest();
}

function contentOf(digest: Uint8Array): Uint8Array {
  const noFlags = encodeDer(tag.bitString, Uint8Array.of(0));
  return encodeDer(
    tag.sequence,
    encodeDer(tag.sequence, imageData, encodeDer(tag.sequence, noFlags, imageLink)),
    encodeDer(tag.sequence, sha256Algorithm, encodeDer(tag.octetString, digest)),
  );
}
