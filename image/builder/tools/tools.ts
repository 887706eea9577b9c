/**
 * Runs the programs that make and check the parts of an image, such as `mkfs.erofs`. They come from the
 * image's Debian release and use their own loader and libraries, so the result does not depend on the host's
 * versions.
 */
import path from 'node:path';
import { architectureOf } from '../../base/architecture.ts';
import { buildEnvironment, type RunResult, run } from '../../base/process/run.ts';

export interface Tools {
  /** The directory with the unpacked packages. */
  readonly tree: string;
  /** The date of everything in the image, in seconds since 1970. */
  readonly sourceDateEpoch: number;
}

/**
 * The packages that contain the programs of `ToolName`. The others, such as GRUB, are added where needed.
 */
export const toolPackages: readonly string[] = [
  'libc6',
  'erofs-utils',
  'cryptsetup-bin',
  'mtools',
  'dosfstools',
  'kmod',
  'xz-utils',
  'systemd',
  'sbsigntool',
];

/**
 * The build machine's architecture. The tools always have this architecture, even if the image has a
 * different one.
 */
export const hostArchitecture = architectureOf(process.arch === 'arm64' ? 'arm64' : 'x86_64');

const programs = {
  'mkfs.erofs': 'usr/bin/mkfs.erofs',
  'dump.erofs': 'usr/bin/dump.erofs',
  'fsck.erofs': 'usr/bin/fsck.erofs',
  veritysetup: 'usr/sbin/veritysetup',
  mdir: 'usr/bin/mdir',
  mmd: 'usr/bin/mmd',
  mcopy: 'usr/bin/mcopy',
  mren: 'usr/bin/mren',
  'mkfs.fat': 'usr/sbin/mkfs.fat',
  'fsck.fat': 'usr/sbin/fsck.fat',
  'grub-mkimage': 'usr/bin/grub-mkimage',
  depmod: 'usr/sbin/depmod',
  'dpkg-deb': 'usr/bin/dpkg-deb',
  dtc: 'usr/bin/dtc',
  fdtoverlay: 'usr/bin/fdtoverlay',
  fdtput: 'usr/bin/fdtput',
  rpmbuild: 'usr/bin/rpmbuild',
  sbverify: 'usr/bin/sbverify',
  tar: 'usr/bin/tar',
  xorriso: 'usr/bin/xorriso',
  xz: 'usr/bin/xz',
  'systemd-sysusers': 'usr/bin/systemd-sysusers',
} as const;

export type ToolName = keyof typeof programs;

/** The beginning of a command that runs a program with the loader and the libraries of an unpacked tree. */
export function loaderCommand(tree: string): readonly [string, ...string[]] {
  const libraries = path.join(tree, 'usr/lib', hostArchitecture.multiarch);
  const loader = path.join(libraries, path.basename(hostArchitecture.loader));
  return [loader, '--inhibit-cache', '--library-path', `${libraries}:${libraries}/systemd`];
}

/** Runs one of the tools and waits until it exits. */
export function runTool(tools: Tools, name: ToolName, toolArguments: readonly string[]): Promise<RunResult> {
  const libraries = path.join(tools.tree, 'usr/lib', hostArchitecture.multiarch);
  const [loader, ...options] = loaderCommand(tools.tree);
  return run(
    loader,
    [
      ...options,
      // Some tools are multi-call programs, whose behaviour depends on the name by which they are called.
      '--argv0',
      name,
      path.join(tools.tree, programs[name]),
      ...toolArguments,
    ],
    {
      shownAs: name,
      env: buildEnvironment({
        // With this variable, mkfs.erofs would change the dates of files that `--mkfs-time` is meant to keep.
        ...(!toolArguments.includes('--mkfs-time') && { SOURCE_DATE_EPOCH: String(tools.sourceDateEpoch) }),
        // Without these, mtools would refuse small FAT file systems and read the user's configuration.
        MTOOLS_SKIP_CHECK: '1',
        MTOOLSRC: '/dev/null',
        // The libraries would search the host for their modules and settings.
        GCONV_PATH: path.join(libraries, 'gconv'),
        OPENSSL_MODULES: path.join(libraries, 'ossl-modules'),
        OPENSSL_CONF: '/dev/null',
        RPM_CONFIGDIR: path.join(tools.tree, 'usr/lib/rpm'),
        MAGIC: path.join(tools.tree, 'usr/lib/file/magic.mgc'),
      }),
    },
  );
}
