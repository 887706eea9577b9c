/**
 * Predicts whether the firmware would start a program, from its lists of allowed (db) and refused (dbx)
 * certificates and digests (UEFI specification, "Signature Database" and "Authorization Process").
 */
import { createHash, X509Certificate } from 'node:crypto';
import path from 'node:path';
import { decodeDer } from '../../../base/formats/der/der.ts';
import { guidBytes } from '../../../base/formats/gpt/gpt.ts';
import { decodeRecord, type Layout } from '../../../base/formats/struct.ts';
import { existsSync, readdirSync, readFileSync } from '../../../base/host/files.ts';
import type { LoaderDescription } from './description.ts';

/**
 * `off`: the firmware checks no signatures. `unknown`: its variables cannot be read. `untrusted`: db does not
 * allow the program. `revoked`: dbx refuses it.
 */
export type SecureBootVerdict = 'off' | 'accepted' | 'untrusted' | 'revoked' | 'unknown';

type SignedProgram = Pick<LoaderDescription, 'certificate' | 'digest'>;

interface Signature {
  readonly type: Buffer;
  readonly data: Buffer;
}

export const variableNames = {
  state: 'SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c',
  db: 'db-d719b2cb-3d3a-4596-a3bc-dad00e67656f',
  dbx: 'dbx-d719b2cb-3d3a-4596-a3bc-dad00e67656f',
  /** shim's own lists, which count in addition. */
  mok: 'MokListRT-605dab50-e046-4300-abb6-3dd810dd8b23',
  mokx: 'MokListXRT-605dab50-e046-4300-abb6-3dd810dd8b23',
} as const;

export const signatureTypes = {
  programDigest: 'c1c41626-504c-4092-aca9-41f936934328',
  certificate: 'a5c059a1-94e4-4aa7-87b5-ab155c2bf072',
  /** The digest of a certificate without its signature, followed by a date. */
  certificateDigest: {
    sha256: '3bd2a492-96c0-4079-b420-fcf98ef103ed',
    sha384: '7076876e-80c2-4ee6-aad2-28b349a6865b',
    sha512: '446dbf63-2502-4cda-bcfa-2465d2b0fe9d',
  },
} as const;

const listHeader = {
  type: { offset: 0, type: 'bytes16' },
  listSize: { offset: 16, type: 'u32' },
  headerSize: { offset: 20, type: 'u32' },
  signatureSize: { offset: 24, type: 'u32' },
} as const satisfies Layout;
const listHeaderBytes = 28;
/** Each signature begins with the GUID of its owner. */
const ownerBytes = 16;
/** Each file of efivarfs begins with the variable's attributes. */
const attributeBytes = 4;
const nonVolatile = 1;

/** @param directory where efivarfs is mounted. */
export function askSecureBoot(directory: string, program: SignedProgram): SecureBootVerdict {
  const read = (name: string, refusedAttributes = 0): Buffer => {
    const file = path.join(directory, name);
    const bytes = existsSync(file) ? readFileSync(file) : Buffer.alloc(0);
    return (bytes[0] ?? 0) & refusedAttributes ? Buffer.alloc(0) : bytes.subarray(attributeBytes);
  };
  try {
    // Every firmware has some variables. So an empty directory means that efivarfs is not mounted.
    if (readdirSync(directory).length === 0) return 'unknown';
    if (read(variableNames.state)[0] !== 1) return 'off';
    // shim makes its variables anew at each start. Any system can store one with the same name.
    const listOf = (firmware: string, shim: string) =>
      [read(firmware), read(shim, nonVolatile)].flatMap(decodeLists);
    const { db, dbx, mok, mokx } = variableNames;
    return decide(program, listOf(db, mok), listOf(dbx, mokx));
  } catch {
    return 'unknown';
  }
}

/** False if the variables cannot be read. */
export function isSecureBootOff(directory: string): boolean {
  // The program matters only while Secure Boot is on.
  return askSecureBoot(directory, { certificate: '', digest: '' }) === 'off';
}

function decide(
  program: SignedProgram,
  db: readonly Signature[],
  dbx: readonly Signature[],
): SecureBootVerdict {
  const signer = new X509Certificate(Buffer.from(program.certificate, 'base64'));
  const hasDigest = (list: readonly Signature[]): boolean =>
    dataOf(list, signatureTypes.programDigest).some((data) => data.toString('hex') === program.digest);
  const authorities = authoritiesOf(signer, db);
  const isRevoked =
    hasDigest(dbx) ||
    authoritiesOf(signer, dbx).length > 0 ||
    [signer, ...authorities].some((certificate) => hasCertificateDigest(dbx, certificate));
  if (isRevoked) return 'revoked';
  return authorities.length > 0 || hasDigest(db) ? 'accepted' : 'untrusted';
}

/** Returns each certificate in the list that is the signer's certificate or its issuer. */
function authoritiesOf(signer: X509Certificate, list: readonly Signature[]): readonly X509Certificate[] {
  return dataOf(list, signatureTypes.certificate).flatMap((data) => {
    try {
      const listed = new X509Certificate(data);
      const isIssuer = listed.ca && signer.checkIssued(listed) && signer.verify(listed.publicKey);
      return isIssuer || listed.raw.equals(signer.raw) ? [listed] : [];
    } catch {
      // Skip a vendor's certificate that cannot be read: it cannot be the signer's certificate.
      return [];
    }
  });
}

function hasCertificateDigest(list: readonly Signature[], certificate: X509Certificate): boolean {
  const body = decodeDer(decodeDer(certificate.raw).content).whole;
  return Object.entries(signatureTypes.certificateDigest).some(([algorithm, type]) => {
    const digest = createHash(algorithm).update(body).digest();
    return dataOf(list, type).some((data) => digest.equals(data.subarray(0, digest.length)));
  });
}

function dataOf(list: readonly Signature[], type: string): readonly Buffer[] {
  const wanted = guidBytes(type);
  return list.filter((signature) => signature.type.equals(wanted)).map(({ data }) => data);
}

/** @throws RangeError if the bytes are not a sequence of signature lists. */
function decodeLists(bytes: Buffer): readonly Signature[] {
  const signatures: Signature[] = [];
  for (let at = 0; at < bytes.length;) {
    const { type, listSize, headerSize, signatureSize } = decodeRecord(listHeader, bytes, at);
    const [start, end] = [at + listHeaderBytes + headerSize, at + listSize];
    if (
      start > end ||
      end > bytes.length ||
      signatureSize < ownerBytes ||
      (end - start) % signatureSize !== 0
    )
      throw new RangeError('the sizes in a signature list do not fit together');
    for (let from = start; from < end; from += signatureSize)
      signatures.push({
        type: Buffer.from(type),
        data: bytes.subarray(from + ownerBytes, from + signatureSize),
      });
    at = end;
  }
  return signatures;
}
