/** Describes a backup: what it contains, and what it leaves out. */

import { statSync } from 'node:fs';
import { redrawLine } from '../../base/terminal-output.ts';
import type { BackupHeader } from '../../cluster/backup/backup-file.ts';
import {
  claimKey,
  faultsOf,
  type Manifest,
  megabytes,
  type SavedVolume,
} from '../../cluster/backup/manifest.ts';
import type { SavedRelease } from '../../cluster/backup/saved-release.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';

/** @param manifest null if the file has only the datastore */
export function reportFile(
  input: Input,
  file: string,
  header: BackupHeader,
  manifest: Manifest | null,
  opensWith?: string,
): void {
  const { clusterName, clusterId, node, version, revision, index, madeAt, quorum, apiKeys } = header;
  const complete = manifest === null || faultsOf(manifest).length === 0;
  const verdict = `${manifest === null ? 'datastore ' : ''}${complete ? 'complete and verified' : 'verified, but INCOMPLETE'}`;
  print(input, { file, ...shownHeader(header), complete, opensWith, ...manifest }, [
    `${file}  ${megabytes(statSync(file).size)}, ${verdict}`,
    `cluster:   ${clusterName} (${clusterId})`,
    `made:      ${madeAt} by the clock of ${node}, with version ${version}`,
    `contains:  the datastore up to revision ${revision} (log entry ${index})`,
    ...(opensWith === undefined ? [] : [`opens with: ${opensWith}`]),
    ...releaseLines(header.releases),
    ...manifestLines(manifest),
    ...(quorum ? [] : ['warning:   made without a quorum: the newest writes may be missing']),
    ...(apiKeys === null
      ? [
          'warning:   made on a node without the keys that encrypt Secrets: the Secrets cannot be restored from this file; make a backup on a voter',
        ]
      : []),
  ]);
}

/** `secrets` says whether the backup has the sealed keys of the API, which are of no use to a person. */
export function shownHeader({ apiKeys, operatorKeys: _, ...header }: BackupHeader) {
  return { ...header, secrets: apiKeys !== null };
}

export function releaseLines(releases: readonly SavedRelease[] = []): readonly string[] {
  return releases.map(({ origin, list }) => `release:   ${origin} (${list})`);
}

export function manifestLines(manifest: Manifest | null): readonly string[] {
  const never =
    'left out:  container images from registries, logs, and volumes of the kinds hostPath, emptyDir, nfs and csi';
  if (manifest === null) return ['volumes:   none', 'images:    none', never];
  return [
    ...manifest.volumes.map(
      (one) => `volume:    ${claimKey(one)}, ${megabytes(one.bytes)}, ${describeCopy(one)}`,
    ),
    ...manifest.images.map(({ names, bytes }) => `images:    ${names.length} loaded, ${megabytes(bytes)}`),
    ...manifest.leftOut.flatMap((one) =>
      one.kind === 'failed' ? [] : `left out:  ${claimKey(one)}: ${one.reason}`,
    ),
    never,
    ...(manifest.notes ?? []).map((note) => `note:      ${note}`),
    ...faultsOf(manifest).map((fault) => `warning:   ${fault}`),
  ];
}

function describeCopy({ consistency, frozenSeconds }: SavedVolume): string {
  if (consistency === 'frozen') return `its pods were frozen for ${frozenSeconds.toFixed(1)} s`;
  return consistency === 'idle' ? 'no pod used it' : 'copied while its pods ran';
}

export function stepPrinter(input: Input): (event: { readonly text: string }) => void {
  return ({ text }) => void (input.flag('json') || process.stderr.write(`${text}\n`));
}

/** Overwrites one line of a terminal. '' clears it. */
export function showProgress(input: Input, text: string): void {
  if (!input.flag('json') && process.stderr.isTTY) redrawLine(process.stderr, text);
}

export function percentOf(input: Input, what: string, sizeBytes: number): (doneBytes: number) => void {
  return (done) =>
    showProgress(input, done >= sizeBytes ? '' : `${what}: ${Math.floor((100 * done) / sizeBytes)} %`);
}
