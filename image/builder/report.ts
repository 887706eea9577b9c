/** The report of a build: `build.json` beside the image for programs, and a table for people. */

import type { ExtraFormat } from '../../runtime/base/formats/names.ts';
import type { StageTime } from '../base/progress.ts';
import { advisedFreeShare } from './disk/partitions.ts';

export type OptionalFormat = ExtraFormat | 'iso';

export interface BuildReport {
  readonly format: 1;
  readonly name: string;
  readonly version: string;
  readonly architecture: string;
  /** Names of files in the report's directory. */
  readonly files: {
    readonly raw: string;
    readonly zst: string;
    readonly update: string;
    readonly bmap: string;
    readonly sums: string;
    readonly lock: string;
    /** The recipe, with the content of all files that it names. */
    readonly recipe: string;
    readonly spdx: string;
    readonly cyclonedx: string;
    /** The list with the origin of every file in the root file system. */
    readonly files: string;
    readonly kernel: string;
    readonly initrd: string;
    readonly cmdline: string;
  } & { readonly [Format in OptionalFormat]?: string };
  /** The kind of keys with which the image is signed. */
  readonly keys: 'development' | 'operator';
  /**
   * The operators and the fingerprints of their keys. Operators may send requests to the machines from
   * outside the cluster.
   */
  readonly operators: readonly { readonly name: string; readonly fingerprint: string }[];
  /**
   * Where machines with this image look for updates, and the SHA-256 of the root document that they trust.
   * Null if the image has no update source.
   */
  readonly updates: { readonly source: string; readonly channel: string; readonly root: string } | null;
  /** The name of the recipe's file, and the digest of that file. */
  readonly recipe: { readonly name: string; readonly sha256: string };
  /** The commit of Trivet from which the image was built. */
  readonly commit: string;
  readonly rootHash: string;
  readonly sha256: { readonly raw: string; readonly zst: string; readonly bmap: string } & {
    readonly [Format in OptionalFormat]?: string;
  };
  readonly sizesBytes: {
    readonly binary: number;
    readonly root: number;
    readonly verity: number;
    readonly kernel: number;
    readonly initrd: number;
    readonly uki: number;
    readonly raw: number;
    readonly zst: number;
    readonly update: number;
  } & { readonly [Format in OptionalFormat]?: number };
  /**
   * The partition that holds one version of the system: its size, and the free space in it. Later versions
   * may be larger.
   */
  readonly slot: { readonly sizeBytes: number; readonly freeBytes: number };
  readonly packages: number;
  readonly kernelVersion: string;
  readonly stages: readonly StageTime[];
  readonly seconds: number;
}

const rows: readonly (readonly [keyof BuildReport['sizesBytes'], string])[] = [
  ['binary', 'executable (before compression)'],
  ['root', 'root file system (erofs)'],
  ['verity', 'hash tree of the root (verity)'],
  ['kernel', 'kernel'],
  ['initrd', 'initrd'],
  ['uki', 'kernel image (UKI)'],
  ['raw', 'disk image (sparse)'],
  ['zst', 'disk image, compressed'],
  ['update', 'update file'],
  ['qcow2', 'for QEMU (qcow2)'],
  ['vmdk', 'for VMware (vmdk)'],
  ['vhd', 'for Azure (vhd, sparse)'],
  ['vhdx', 'for Hyper-V (vhdx)'],
  ['ova', 'for VMware (ova)'],
  ['gce', 'for Google Cloud (tar.gz)'],
  ['img', 'for card writers (img.gz)'],
  ['iso', 'installer (iso)'],
];

export function formatReport(report: BuildReport, directory: string): string {
  const sizes = rows.flatMap(([name, label]) => {
    const bytes = report.sizesBytes[name];
    if (bytes === undefined) return [];
    const megabytes = (bytes / 1e6).toFixed(1);
    return `  ${label.padEnd(34)} ${megabytes.padStart(8)} MB`;
  });
  const { slot } = report;
  const isTight = slot.freeBytes < slot.sizeBytes * advisedFreeShare;
  const advice = isTight ? '; later versions may not fit, so raise sizes.slot for new devices' : '';
  const freeShare = Math.floor((slot.freeBytes / slot.sizeBytes) * 100);
  const mebibytes = (bytes: number): number => Math.floor(bytes / 2 ** 20);
  return [
    '',
    ...sizes,
    '',
    `  slot       ${freeShare} % free: ${mebibytes(slot.freeBytes)} of ${mebibytes(slot.sizeBytes)} MiB${advice}`,
    `  keys       ${report.keys === 'development' ? 'development keys, which everybody has' : "the operator's"}`,
    ...report.operators.map(({ name, fingerprint }) => `  operator   ${name}, ${fingerprint}`),
    `  root hash  ${report.rootHash}`,
    `  sha256     ${report.sha256.raw}  ${report.files.raw}`,
    `  ${report.packages} Debian packages, kernel ${report.kernelVersion}, built in ${report.seconds.toFixed(1)} s`,
    '',
    ...(report.files.iso ? [`${directory}/${report.files.iso}`] : []),
    `${directory}/${report.files.raw}`,
    '',
  ].join('\n');
}
