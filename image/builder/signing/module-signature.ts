/** The signature at the end of a kernel module (include/linux/module_signature.h). Pure. */
import {
  encodeContext,
  encodeDer,
  encodeObjectIdentifier,
  tag,
} from '../../../runtime/base/formats/der/der.ts';

const signedData = encodeObjectIdentifier('1.2.840.113549.1.7.2');
const pkcs7 = 2;

/** @param signature the result of `signDetached` for the module */
export function withModuleSignature(module: Uint8Array, signature: Uint8Array): Buffer {
  const message = encodeDer(tag.sequence, signedData, encodeContext(0, signature));
  const description = Buffer.alloc(12);
  description.writeUInt8(pkcs7, 2);
  description.writeUInt32BE(message.length, 8);
  return Buffer.concat([module, message, description, Buffer.from('~Module signature appended~\n')]);
}
