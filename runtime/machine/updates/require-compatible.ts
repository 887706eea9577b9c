/**
 * Refuses an update that this machine or its site could not run, before the other slot is overwritten. The
 * facts are lines of the kernel image's os-release, because the manifest's schema allows no new fields.
 */
import { protocolOf } from '../../base/previous-version.ts';
import { oldestProtocol, protocol } from '../../base/protocol.ts';
import { missingFormats } from './data-formats.ts';
import { partOf } from './format.ts';
import type { OpenedUpdate } from './open-update.ts';
import { collectMatches } from './search-stream.ts';
import { UpdateError } from './update-error.ts';

export interface MachineUse {
  /** The protocol that all members have; null on a blank machine, which may take any later version. */
  readonly siteProtocol: number | null;
  /** The features that the cluster has switched on. */
  readonly features: readonly string[];
  /** The names of the loaded kernel modules. */
  readonly drivers: readonly string[];
}

export const protocolLine = `TRIVET_PROTOCOL="${protocol}"`;
/** A longer line could be missed in the stream. */
const driversPerLine = 15;

/** Names the kernel modules that the build has left out for lack of room. */
export function lackingDriversLines(drivers: readonly string[]): string {
  const lines = Map.groupBy(drivers, (_, index) => Math.floor(index / driversPerLine));
  return [...lines]
    .map(([number, names]) => `TRIVET_LACKS_DRIVERS_${number}="${names.join(' ')}"\n`)
    .join('');
}

/** Returns Trivet's quoted lines of the os-release. */
export async function readRelease(update: Pick<OpenedUpdate, 'manifest' | 'content'>): Promise<string> {
  const kernel = update.content(partOf(update.manifest, 'kernel'));
  return (await collectMatches(kernel, /TRIVET_\w+="[\w .-]*"/g)).join('\n');
}

export function protocolIn(release: string): number {
  const written = /^TRIVET_PROTOCOL="(\d+)"$/m.exec(release)?.[1];
  return protocolOf({ protocol: written === undefined ? undefined : Number(written) });
}

/** The highest protocol that a machine may install. No member is left more than one protocol behind. */
export function highestProtocol(own: number, siteProtocol: number): number {
  return Math.max(own, siteProtocol + 1);
}

/** @throws `UpdateError` `incompatible` */
export function requireCompatible(release: string, use: MachineUse): void {
  const objection = objectionOfData(release, use) ?? objectionOfDrivers(release, use.drivers);
  if (objection !== null) throw new UpdateError('incompatible', objection);
}

function objectionOfData(release: string, { siteProtocol, features }: MachineUse): string | null {
  const offered = protocolIn(release);
  const highest = siteProtocol === null ? offered : highestProtocol(protocol, siteProtocol);
  if (offered > highest)
    return `It skips a release of Trivet: it has protocol ${offered}, and this site can go only to protocol ${highest}. First install a version with protocol ${highest} on all machines (docs/updates.md#machines-that-are-behind).`;
  if (offered < oldestProtocol)
    return 'It was built by a Trivet that is too old for this machine. Build it with a current Trivet.';
  // A blank machine has no data that a later version would have to open.
  const missing = siteProtocol === null && offered > protocol ? [] : missingFormats(release, features);
  return missing.length === 0
    ? null
    : `It cannot open this machine’s data, which uses ${missing.join(', ')}. Build it with the Trivet that runs here, or with the next release.`;
}

function objectionOfDrivers(release: string, used: readonly string[]): string | null {
  const lines = [...release.matchAll(/^TRIVET_LACKS_DRIVERS_\d+="(.*)"$/gm)];
  const lost = lines.flatMap(([, names = '']) => names.split(' ')).filter((name) => used.includes(name));
  return lost.length === 0
    ? null
    : `Its build has left out drivers that this machine uses: ${lost.join(', ')}. Name them in kernel.modules, make room in the slot, and build a new version.`;
}
