/** Collects what the user and the host say about mirrors. Nothing here uses the network. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline/promises';
import { personalDirectory } from '../../../../runtime/cluster/operator/key-directories.ts';
import { BuildError } from '../../../base/build-error.ts';
import { findSudoUsersFile } from '../../../base/process/sudo-user.ts';
import type { ArchiveName } from '../package.ts';
import { parseAddress } from './address.ts';
import { type Candidate, readHostCandidates } from './host-sources.ts';

export interface MirrorSettings {
  /** In the order in which they are tried. */
  readonly candidates: readonly Candidate[];
  readonly skipsSecurity: boolean;
  readonly allowsExpired: boolean;
  readonly snapshot: string | null;
  /** The public keys of the archives, in OpenPGP's text form. */
  readonly keys: string;
  /** Null without a terminal. */
  readonly ask: ((question: string) => Promise<string>) | null;
  readonly remember: (archive: ArchiveName, url: string) => void;
}

/** The option, the variable and the user's file that name the mirror of each archive. */
export const settingNames = {
  debian: { option: '--mirror', variable: 'TRIVET_MIRROR', file: 'mirror' },
  'debian-security': {
    option: '--security-mirror',
    variable: 'TRIVET_SECURITY_MIRROR',
    file: 'security-mirror',
  },
} as const;

/** @param root the directory that has the host's /etc and /usr. */
export function readMirrorSettings(environment = process.env, root = '/'): MirrorSettings {
  const skipsSecurity = environment.TRIVET_SECURITY_MIRROR === 'none';
  const fileOf = (archive: ArchiveName): string =>
    path.join(personalDirectory(environment), settingNames[archive].file);
  const ofHost = readHostCandidates(root);
  const candidatesOf = (archive: ArchiveName): readonly Candidate[] => {
    const { option, variable } = settingNames[archive];
    const named = (text: string, origin: string): Candidate[] => [
      { archive, url: parseAddress(text, origin), origin, kind: 'named' },
    ];
    const value = environment[variable];
    const file =
      findSudoUsersFile(environment, `.config/trivet/${settingNames[archive].file}`) ?? fileOf(archive);
    if (value) return named(value, `${option} or ${variable}`);
    if (existsSync(file)) return named(readFileSync(file, 'utf8'), file);
    return ofHost.filter((one) => one.archive === archive);
  };
  const { TRIVET_SNAPSHOT: snapshot, TRIVET_ALLOW_EXPIRED_LISTS: expired } = environment;
  if (expired && expired !== '1')
    throw new BuildError('usage', 'TRIVET_ALLOW_EXPIRED_LISTS must be 1, or not set.');
  return {
    candidates: [...candidatesOf('debian'), ...(skipsSecurity ? [] : candidatesOf('debian-security'))],
    skipsSecurity,
    allowsExpired: expired === '1',
    snapshot: snapshot ? parseAddress(snapshot, 'TRIVET_SNAPSHOT') : null,
    keys: readFileSync(path.join(import.meta.dirname, 'archive-keys.asc'), 'utf8'),
    ask: process.stderr.isTTY && process.stdin.isTTY ? ask : null,
    remember: (archive, url) => {
      mkdirSync(personalDirectory(environment), { recursive: true, mode: 0o700 });
      // An address can contain a password.
      writeFileSync(fileOf(archive), `${url}\n`, { mode: 0o600 });
    },
  };
}

async function ask(question: string): Promise<string> {
  using lines = createInterface({ input: process.stdin, terminal: false });
  process.stderr.write(`\n${question}`);
  for await (const line of lines) return line.trim();
  return '';
}
