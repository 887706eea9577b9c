/** Writes hybrid ISO files with xorriso. One FAT image is a CD's boot image and a stick's partition. */
import { machinesFile, mediumLabel } from '../../../runtime/machine/installer/medium.ts';
import { writeAtomically } from '../disk/write-atomically.ts';
import { runTool, type Tools } from '../tools/tools.ts';

interface IsoOptions {
  readonly tools: Tools;
  readonly output: string;
}

export function writeIso({
  tools,
  tree,
  bootImage,
  output,
}: IsoOptions & { tree: string; bootImage: string }) {
  return runXorriso({ tools, output }, [
    ['-as', 'mkisofs', '-r', '-iso-level', '3', '-V', mediumLabel],
    // A CD's catalogue cannot state a boot image of over 32 MiB, as on arm64. Firmware then reads it up to
    // the end of the volume, and only with this option does the volume include the appended partition.
    ['-partition_offset', '16'],
    ['-append_partition', '2', '0xef', bootImage, '-appended_part_as_gpt'],
    ['-e', '--interval:appended_partition_2:all::', '-no-emul-boot'],
    ['--set_all_file_dates', `=${tools.sourceDateEpoch}`, tree],
  ]);
}

/** Copies an installer with another list of machines. Only its owner can read the copy. */
export function copyIso(options: IsoOptions & { source: string; list: string }): Promise<void> {
  const commands = [
    ['-indev', `stdio:${options.source}`],
    ['-map', options.list, `/${machinesFile}`],
    ['-boot_image', 'any', 'replay'],
    // As in the original, the backup of the partition table is at the very end.
    ['-padding', 'included', '-compliance', 'no_emul_toc'],
  ];
  return runXorriso(options, commands, 0o600);
}

function runXorriso({ tools, output }: IsoOptions, commands: string[][], mode?: number): Promise<void> {
  return writeAtomically(output, async (file, unfinished) => {
    if (mode !== undefined) await file.chmod(mode);
    await runTool(tools, 'xorriso', ['-no_rc', '-outdev', `stdio:${unfinished}`, ...commands.flat()]);
  });
}
