/** Only Debian's QEMU counts, because nobody else could repeat a result from a private build. */
import { spawnSync } from 'node:child_process';
import { architectureNames } from '../../image/base/architecture.ts';
import { boardOf } from '../../image/local/qemu/machine/board.ts';

const script = `file=$(readlink -f "$(command -v "$1")")
dpkg --listfiles "$2" | grep -qxF "$file" && ! dpkg --verify "$2" | grep -qF "$file" && dpkg-query -Wf '\${Version}' "$2"`;

/** Returns the version of the packages. Throws if the PATH leads to another program, or to a changed one. */
export function requirePackagedQemu(env = process.env): string {
  const versions = architectureNames.map(boardOf).map(({ program, debianPackage }) => {
    const { status, stdout } = spawnSync('sh', ['-c', script, 'sh', program, debianPackage], {
      env,
      encoding: 'utf8',
    });
    if (status === 0) return stdout;
    throw new Error(
      `${program} is not that of Debian's package ${debianPackage}: take yours off the PATH, or install the package again.`,
    );
  });
  return [...new Set(versions)].join();
}
