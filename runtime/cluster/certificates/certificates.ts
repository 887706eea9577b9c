/**
 * The cluster's own certificate authority and the nodes' certificates (X.509 v3, ECDSA P-256). A node's
 * identity is in a URI subject alternative name, `nodeUri`. Programs ignore the subject of a node's
 * certificate; it is for people. This module is loaded only when a certificate is made, because the library
 * would noticeably slow the start of an agent.
 */

import { createPrivateKey, createPublicKey, KeyObject } from 'node:crypto';
import { lastingDates } from '../../config/lasting-dates.ts';
import { viewersGroup } from '../../config/viewers-group.ts';
// The dependency container of the certificate library needs this import once, before the library is loaded.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { webcrypto } from '../../base/host/async-crypto.ts';
import { randomBytes } from '../../base/host/random.ts';
import { issuedUri, nodeIdOf, nodeUri, type PeerIdentity } from '../../peers/trust.ts';
import type { NodeId } from '../../raft/types.ts';
import { apiAddresses, apiNames } from './api-names.ts';
import type { CertificateAuthority } from './authority.ts';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export async function createCertificateAuthority(
  clusterName: string,
  clusterId: string,
): Promise<CertificateAuthority> {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: newSerialNumber(),
    name: `CN=Trivet cluster ${clusterName}, O=${clusterId}`,
    ...lastingDates,
    signingAlgorithm: algorithm,
    keys,
    extensions: [
      new x509.BasicConstraintsExtension(true, 1, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return {
    certificate: endLine(certificate.toString('pem')),
    privateKey: pemOf(keys.privateKey),
    cross: '',
    previous: '',
  };
}

/**
 * Makes the cross certificate, in PEM. With this certificate, the old CA vouches for the next CA. Clients
 * that trust only the old CA can then trust the next one.
 */
export async function issueCrossCertificate(
  old: CertificateAuthority,
  next: CertificateAuthority,
): Promise<string> {
  const subject = new x509.X509Certificate(next.certificate);
  return await issue(old, { subject: subject.subject, publicKey: subject.publicKey }, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
    ...subject.getExtensions(x509.SubjectKeyIdentifierExtension),
  ]);
}

/**
 * Signs a node's public key (SPKI in PEM). Returns the certificate in PEM. During a CA rotation, the CA's
 * cross certificate is appended.
 * @param issuedAt seconds of the cluster's clock
 */
export async function issueNodeCertificate(
  authority: CertificateAuthority,
  peer: PeerIdentity,
  publicKey: string,
  issuedAt: number,
): Promise<string> {
  const nodeKey = await importPublicKey(createPublicKey(publicKey).export({ format: 'der', type: 'spki' }));
  const subject = `CN=${peer.nodeId}, O=${peer.clusterId}`;
  const certificate = await issue(authority, { subject, publicKey: nodeKey }, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
    new x509.SubjectAlternativeNameExtension([
      { type: 'url', value: nodeUri(peer) },
      { type: 'url', value: issuedUri(peer.clusterId, issuedAt) },
      ...apiNames.map((value) => ({ type: 'dns', value }) as const),
      ...apiAddresses.map((value) => ({ type: 'ip', value }) as const),
    ]),
  ]);
  return certificate + authority.cross;
}

/**
 * Signs an operator's public key (DER, SPKI, in Base64). Returns a client certificate in PEM. During a CA
 * rotation, the CA's cross certificate is appended. The client certificate names no node, so peers do not
 * accept its holder as a node. Its subject makes the holder an administrator or a viewer of Kubernetes.
 */
export async function issueOperatorCertificate(
  authority: CertificateAuthority,
  operator: {
    readonly clusterId: string;
    readonly name: string;
    readonly publicKey: string;
    readonly isLimited?: boolean;
    /** For the key of a kubeconfig: the name that ties it to its operator. */
    readonly uri?: string;
  },
  issuedAt: number,
): Promise<string> {
  const { clusterId, name, publicKey, isLimited, uri } = operator;
  const subject = isLimited
    ? [{ CN: [`trivet:operator:${name}`] }, { O: [viewersGroup] }]
    : [{ CN: [name] }, { O: [administrators] }];
  const key = await importPublicKey(Buffer.from(publicKey, 'base64'));
  const certificate = await issue(authority, { subject, publicKey: key }, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
    new x509.SubjectAlternativeNameExtension([
      { type: 'url', value: issuedUri(clusterId, issuedAt) },
      ...(uri === undefined ? [] : [{ type: 'url', value: uri } as const]),
    ]),
  ]);
  return certificate + authority.cross;
}

/** The key usage bits, by their names in the API. Usages that would make the holder a CA are left out. */
const keyUsages: Readonly<Record<string, x509.KeyUsageFlags>> = {
  signing: x509.KeyUsageFlags.digitalSignature,
  'digital signature': x509.KeyUsageFlags.digitalSignature,
  'content commitment': x509.KeyUsageFlags.nonRepudiation,
  'key encipherment': x509.KeyUsageFlags.keyEncipherment,
  'data encipherment': x509.KeyUsageFlags.dataEncipherment,
  'key agreement': x509.KeyUsageFlags.keyAgreement,
  'encipher only': x509.KeyUsageFlags.encipherOnly,
  'decipher only': x509.KeyUsageFlags.decipherOnly,
};

/** The extended key usages (RFC 5280, 4.2.1.12), by their names in the API. */
const extendedKeyUsages: Readonly<Record<string, string>> = {
  any: '2.5.29.37.0',
  'server auth': '1.3.6.1.5.5.7.3.1',
  'client auth': '1.3.6.1.5.5.7.3.2',
  'code signing': '1.3.6.1.5.5.7.3.3',
  'email protection': '1.3.6.1.5.5.7.3.4',
  's/mime': '1.3.6.1.5.5.7.3.4',
  'ipsec end system': '1.3.6.1.5.5.7.3.5',
  'ipsec tunnel': '1.3.6.1.5.5.7.3.6',
  'ipsec user': '1.3.6.1.5.5.7.3.7',
  timestamping: '1.3.6.1.5.5.7.3.8',
  'ocsp signing': '1.3.6.1.5.5.7.3.9',
  'microsoft sgc': '1.3.6.1.4.1.311.10.3.3',
  'netscape sgc': '2.16.840.1.113730.4.1',
};

const administrators = 'system:masters';
const alternativeNames = '2.5.29.17';

export type RequestOutcome =
  | { readonly kind: 'signed'; readonly certificate: string; readonly subject: string }
  | { readonly kind: 'refused'; readonly reason: string };

/** The usages of the certificate by which a node serves the Kubernetes API. */
const servingUsages: readonly string[] = ['digital signature', 'server auth'];

/**
 * Makes the request (PKCS#10 in PEM) for the certificate by which a node serves the Kubernetes API. The
 * request has the names that every node has, and this node's own host names and addresses.
 */
export async function createServingRequest(
  privateKey: string,
  own: { readonly names: readonly string[]; readonly addresses: readonly string[] },
): Promise<string> {
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: [{ CN: ['kube-apiserver'] }],
    keys: await importKeyPair(privateKey),
    signingAlgorithm: algorithm,
    extensions: [
      new x509.SubjectAlternativeNameExtension([
        ...[...new Set([...apiNames, ...own.names])].map((value) => ({ type: 'dns', value }) as const),
        ...[...new Set([...apiAddresses, ...own.addresses])].map((value) => ({ type: 'ip', value }) as const),
      ]),
    ],
  });
  return request.toString('pem');
}

/** Makes a request (PKCS#10 in PEM) for the client certificate of a user of the Kubernetes API. */
export async function createClientRequest(privateKey: string, userName: string): Promise<string> {
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: [{ CN: [userName] }],
    keys: await importKeyPair(privateKey),
    signingAlgorithm: algorithm,
  });
  return request.toString('pem');
}

/**
 * Signs a request (PKCS#10 in PEM) for a certificate with `usages`, which are named as in the API. A request
 * is refused if it names the group `system:masters`, or has a URI `trivet:…`, by which peers identify a node.
 * A server certificate gets the API server's names only if a member requests it for the member's own key.
 * That certificate also gets the fixed dates of node certificates, because clients without a clock must
 * accept it too.
 * @param requester the member that sent the request
 * @param serviceAddress the address by which pods reach the API; null if it is among `apiAddresses`
 */
export async function issueRequestedCertificate(
  authority: CertificateAuthority,
  pem: string,
  usages: readonly string[],
  wanted: { readonly notBefore: Date; readonly notAfter: Date },
  requester: NodeId,
  serviceAddress: string | null = null,
): Promise<RequestOutcome> {
  const request = await readRequest(pem);
  if (request === null) return refused('the request cannot be read, or is not signed by its own key');
  const extension = request.getExtension(alternativeNames);
  const names = extension === null ? null : new x509.SubjectAlternativeNameExtension(extension.rawData);
  const isOwnServer = isKeyOf(request, requester) && servingUsages.join() === usages.join();
  const reason = whyRefused(request, names, usages, isOwnServer, serviceAddress);
  if (reason !== null) return refused(reason);
  const validity = validityUnder(authority);
  const { notBefore, notAfter } = isOwnServer ? validity : wanted;
  const flags = usages.reduce((all, usage) => all | (keyUsages[usage] ?? 0), 0);
  const extended = usages.flatMap((usage) => extendedKeyUsages[usage] ?? []);
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: newSerialNumber(),
    subject: request.subjectName,
    issuer: new x509.X509Certificate(authority.certificate).subjectName,
    notBefore,
    notAfter: new Date(Math.min(notAfter.getTime(), validity.notAfter.getTime())),
    signingAlgorithm: algorithm,
    publicKey: request.publicKey,
    signingKey: await importPrivateKey(authority.privateKey),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      ...(flags === 0 ? [] : [new x509.KeyUsagesExtension(flags, true)]),
      ...(extended.length === 0 ? [] : [new x509.ExtendedKeyUsageExtension([...new Set(extended)])]),
      ...(names === null ? [] : [names]),
      ...authorityKeyOf(authority),
    ],
  });
  const pemText = endLine(certificate.toString('pem')) + authority.cross;
  return { kind: 'signed', certificate: pemText, subject: request.subject };
}

async function readRequest(pem: string): Promise<x509.Pkcs10CertificateRequest | null> {
  try {
    const request = new x509.Pkcs10CertificateRequest(pem);
    return (await request.verify()) ? request : null;
  } catch {
    return null;
  }
}

/**
 * Whether the request contains the public key of `node`. The signature of the request proves that its author
 * has the private key.
 */
function isKeyOf(request: x509.Pkcs10CertificateRequest, node: NodeId): boolean {
  const key = createPublicKey({ key: Buffer.from(request.publicKey.rawData), format: 'der', type: 'spki' });
  return nodeIdOf(key) === node;
}

function refused(reason: string): RequestOutcome {
  return { kind: 'refused', reason };
}

function whyRefused(
  request: x509.Pkcs10CertificateRequest,
  names: x509.SubjectAlternativeNameExtension | null,
  usages: readonly string[],
  isOwnServer: boolean,
  serviceAddress: string | null,
): string | null {
  const unknown = usages.find((usage) => !(usage in keyUsages) && !(usage in extendedKeyUsages));
  if (unknown !== undefined) return `certificates for "${unknown}" are not issued`;
  if (request.subjectName.getField('O').includes(administrators))
    return `no certificate is issued for the group ${administrators}: name operators in the configuration of the nodes instead`;
  for (const { type, value } of names?.names.items ?? []) {
    if (type === 'url' && value.toLowerCase().startsWith('trivet:'))
      return `the name ${value} is one of the cluster's own`;
    const isServed = [...apiNames, ...apiAddresses, serviceAddress ?? ''].some((name) =>
      covers(value.toLowerCase(), name),
    );
    if (isServed && !isOwnServer && usages.includes('server auth'))
      return `${value} is a name of the API server itself`;
  }
  return null;
}

/** Whether a name in a certificate is valid for `name`. A first label of `*` stands for any one label. */
function covers(pattern: string, name: string): boolean {
  return pattern === name || (pattern.startsWith('*.') && pattern.slice(2) === name.replace(/^[^.]*\./, ''));
}

/** The identity by which extension API servers recognize the cluster's API servers; all in PEM. */
export interface ProxyIdentity {
  /** The CA that signed `certificate`. It can sign no other certificate, because its key is not kept. */
  readonly authority: string;
  readonly certificate: string;
  readonly privateKey: string;
}

/**
 * Makes the certificate with which the API servers prove to extension API servers that they may act for any
 * user. This proxy certificate has a CA of its own, which signs nothing else. So the certificate of a node,
 * an operator or an approved request cannot be mistaken for it.
 * @param commonName the name that extension servers are told to accept
 */
export async function createProxyIdentity(clusterId: string, commonName: string): Promise<ProxyIdentity> {
  const [own, client] = await Promise.all([
    webcrypto.subtle.generateKey(algorithm, false, ['sign', 'verify']),
    webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']),
  ]);
  const authority = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: newSerialNumber(),
    name: [{ CN: ['front-proxy-ca'] }, { O: [clusterId] }],
    ...lastingDates,
    signingAlgorithm: algorithm,
    keys: own,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign, true),
    ],
  });
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: newSerialNumber(),
    subject: [{ CN: [commonName] }],
    issuer: authority.subject,
    ...lastingDates,
    signingAlgorithm: algorithm,
    publicKey: client.publicKey,
    signingKey: own.privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]),
    ],
  });
  return {
    authority: endLine(authority.toString('pem')),
    certificate: endLine(certificate.toString('pem')),
    privateKey: pemOf(client.privateKey),
  };
}

/**
 * Makes a self-signed certificate for a private key. In TLS, a machine needs a certificate even if the other
 * side checks only the key. Key and certificate are in PEM.
 */
export async function createSelfSigned(privateKey: string, name: string): Promise<string> {
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: newSerialNumber(),
    name: [{ CN: [name] }],
    ...lastingDates,
    signingAlgorithm: algorithm,
    keys: await importKeyPair(privateKey),
    extensions: [new x509.BasicConstraintsExtension(false, undefined, true)],
  });
  return endLine(certificate.toString('pem'));
}

/** Returns the certificate in PEM. It lasts as long as its CA. */
async function issue(
  authority: CertificateAuthority,
  holder: { readonly subject: x509.X509CertificateCreateParamsName; readonly publicKey: x509.PublicKeyType },
  extensions: readonly x509.Extension[],
): Promise<string> {
  const certificate = await x509.X509CertificateGenerator.create({
    ...holder,
    serialNumber: newSerialNumber(),
    issuer: new x509.X509Certificate(authority.certificate).subject,
    ...validityUnder(authority),
    signingAlgorithm: algorithm,
    signingKey: await importPrivateKey(authority.privateKey),
    extensions: [...extensions, ...authorityKeyOf(authority)],
  });
  return endLine(certificate.toString('pem'));
}

/**
 * Certificates last as long as their CA, because a device may have no clock. Peers ignore the dates, but
 * other TLS clients check them. Instead, peers read the time of issue from one of the certificate's names
 * (`issuedUri`), and compare it with the cluster's clock.
 */
function validityUnder({ certificate }: CertificateAuthority): typeof lastingDates {
  return { ...lastingDates, notAfter: new x509.X509Certificate(certificate).notAfter };
}

/**
 * Strict clients, such as Python from 3.13 on, require key identifiers (RFC 5280, 4.2.1.1). A stored CA may
 * have none.
 */
function authorityKeyOf({ certificate }: CertificateAuthority): readonly x509.Extension[] {
  const id = new x509.X509Certificate(certificate).getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  return id === undefined ? [] : [new x509.AuthorityKeyIdentifierExtension(id)];
}

/** Ends the text with one line break, because certificates are concatenated. */
function endLine(pem: string): string {
  return `${pem.trimEnd()}\n`;
}

/** @param der SPKI. */
function importPublicKey(der: Buffer): Promise<webcrypto.CryptoKey> {
  return webcrypto.subtle.importKey('spki', new Uint8Array(der), algorithm, true, ['verify']);
}

function importPrivateKey(pem: string): Promise<webcrypto.CryptoKey> {
  const der = createPrivateKey(pem).export({ format: 'der', type: 'pkcs8' });
  return webcrypto.subtle.importKey('pkcs8', new Uint8Array(der), algorithm, false, ['sign']);
}

async function importKeyPair(pem: string): Promise<webcrypto.CryptoKeyPair> {
  const der = createPublicKey(pem).export({ format: 'der', type: 'spki' });
  return { privateKey: await importPrivateKey(pem), publicKey: await importPublicKey(der) };
}

function pemOf(privateKey: webcrypto.CryptoKey): string {
  return KeyObject.from(privateKey).export({ format: 'pem', type: 'pkcs8' }).toString();
}

/** 16 random bytes, positive (RFC 5280, 4.1.2.2). */
function newSerialNumber(): string {
  const bytes = randomBytes(16);
  bytes[0] = (bytes[0]! & 0x7f) | 0x01;
  return bytes.toString('hex');
}
