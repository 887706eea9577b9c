/** Writes the certificate authorities that a machine trusts: Debian's public ones, and the recipe's. */
import { X509Certificate } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { BuildError } from '../../base/build-error.ts';
import { authorityFiles, joinAuthorities } from '../packages/authorities.ts';
import { placeLink, placeText } from './place.ts';

const { bundle } = authorityFiles;
/**
 * Node has the public authorities built in. So the agent reads only this file, which saves time and memory.
 */
export const recipeAuthorities = 'usr/local/share/ca-certificates/recipe.crt';
const agentDropIn = 'usr/lib/systemd/system/trivet.service.d/certificates.conf';

const certificatePattern = /-----BEGIN CERTIFICATE-----[\s\S]+?-----END CERTIFICATE-----/g;

/** @param packageTree has the unpacked package ca-certificates */
export async function placePublicAuthorities(tree: string, packageTree: string): Promise<void> {
  const directory = path.join(packageTree, authorityFiles.sources);
  const names = await readdir(directory);
  await placeText(
    tree,
    bundle,
    await joinAuthorities(names, (name) => readFile(path.join(directory, name), 'utf8')),
  );
  // Programs that use OpenSSL, such as HAProxy, look here.
  await placeLink(tree, 'usr/lib/ssl/cert.pem', `/${bundle}`);
}

/**
 * @param texts the recipe's `certificates`, in PEM.
 * @throws BuildError `recipe` for a text that is not a certificate of an authority.
 */
export async function addCertificates(tree: string, texts: readonly string[]): Promise<void> {
  if (texts.length === 0) return;
  const found = texts.flatMap(readCertificates);
  const known = await readFile(path.join(tree, bundle), 'utf8');
  await placeText(tree, bundle, `${known}${found.join('\n')}\n`);
  await placeText(tree, recipeAuthorities, `${found.join('\n')}\n`);
  await placeText(tree, agentDropIn, `[Service]\nEnvironment=NODE_EXTRA_CA_CERTS=/${recipeAuthorities}\n`);
}

function readCertificates(text: string, index: number): readonly string[] {
  const refuse = (reason: string, cause?: unknown): BuildError =>
    new BuildError('recipe', `certificates[${index}]: ${reason}`, { cause });
  const found = text.match(certificatePattern) ?? [];
  if (found.length === 0)
    throw refuse('the file holds no certificate in PEM form ("-----BEGIN CERTIFICATE-----")');
  for (const one of found) {
    let isAuthority: boolean;
    try {
      isAuthority = new X509Certificate(one).ca;
    } catch (cause) {
      throw refuse(`a certificate in the file cannot be read: ${(cause as Error).message}`, cause);
    }
    if (!isAuthority)
      throw refuse('a certificate in the file does not belong to a certificate authority: it lacks CA:TRUE');
  }
  return found;
}
