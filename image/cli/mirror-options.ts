/** The options that say where Debian's packages come from. */

import type { Input } from '../../runtime/cli/words/command.ts';
import { parseAddress } from '../builder/packages/mirrors/address.ts';

export const mirrorOptions = [
  ['--mirror <url>', "Debian's mirror (default: TRIVET_MIRROR, or one that this computer names)"],
  [
    '--security-mirror <url>',
    'The mirror of security updates, or "none" (default: TRIVET_SECURITY_MIRROR, or found automatically)',
  ],
] as const;

export const lockOptions = [
  [
    '--snapshot <url>',
    'A snapshot archive, for locked packages that the mirror has dropped (default: TRIVET_SNAPSHOT)',
  ],
  ['--inputs <dir>', 'Take the locked downloads from this folder, which --export-inputs has written'],
] as const;

const variables = [
  ['mirror', '--mirror', 'TRIVET_MIRROR'],
  ['securityMirror', '--security-mirror', 'TRIVET_SECURITY_MIRROR'],
  ['snapshot', '--snapshot', 'TRIVET_SNAPSHOT'],
] as const;

/** Each option replaces its variable, which every step that fetches a package reads. */
export function applyMirrorOptions(input: Pick<Input, 'text'>): void {
  for (const [name, option, variable] of variables) {
    const text = input.text(name);
    if (text === undefined) continue;
    process.env[variable] = name === 'securityMirror' && text === 'none' ? text : parseAddress(text, option);
  }
}
