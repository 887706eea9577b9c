/** Keeps the operations that can destroy users' data in the files that docs/decisions/storage.md lists. */
import type { SourceFile } from './sources.ts';

interface Rule {
  readonly pattern: RegExp;
  readonly what: string;
  /** Files and folders below `runtime/`. */
  readonly allowed: readonly string[];
}

const volumes = 'kubernetes/node/volumes';

const rules: readonly Rule[] = [
  {
    pattern: /operation: 'erase'|'(blkdiscard|wipefs|luksErase)'/,
    what: 'erases data by itself',
    allowed: ['base/erase.ts', 'base/helper.ts'],
  },
  {
    pattern: /\/erase\.ts'/,
    what: 'erases data without the trash',
    allowed: [
      `${volumes}/trash.ts`,
      'machine/disks/mount-disk.ts',
      'machine/disks/erase-disks.ts',
      'components/backup/restore/fill-volume.ts',
    ],
  },
  {
    pattern: /\beraseItem\b/,
    what: 'erases an item of the trash',
    allowed: [
      `${volumes}/trash.ts`,
      `${volumes}/empty-trash.ts`,
      'components/storage/node/copy-folder.ts',
      'components/volumes/disks/stored-volumes.ts',
    ],
  },
  {
    pattern: /\bmoveToTrash\b/,
    what: 'moves data to the trash',
    allowed: [
      `${volumes}/trash.ts`,
      `${volumes}/keep-local-volumes.ts`,
      'components/storage/node/copy-folder.ts',
      'components/volumes/disks/stored-volumes.ts',
    ],
  },
  {
    pattern: /'(mkfs[.\w]*|mke2fs|luksFormat)'/,
    what: 'formats a disk',
    allowed: ['machine/disks/mount-disk.ts'],
  },
  { pattern: /\/write-system\.ts'/, what: 'overwrites a disk', allowed: ['machine/installer/'] },
  {
    pattern: /\brm(Sync)?\([^;]*recursive: true/,
    what: 'removes a tree',
    // Except for `trivet uninstall`, these remove only Trivet's own files, and the logs of ended pods.
    allowed: [
      'agent/member/renewal.ts',
      'components/backup/stores/',
      'components/backup/temporary.ts',
      'components/ingress/',
      'kubernetes/node/engine/',
      'kubernetes/node/local-copy/',
      'kubernetes/node/logs/kept-logs.ts',
      'kubernetes/node/pods/',
      'kubernetes/node/registries/',
      'kubernetes/node/repair/',
      `${volumes}/write-files.ts`,
      'machine/install/',
      'machine/updates/',
    ],
  },
];

/** Returns one sentence for each violation. Tests and the builder may do anything. */
export function checkErasing(sources: readonly Pick<SourceFile, 'path' | 'text'>[]): string[] {
  return sources
    .filter(({ path }) => path.startsWith('runtime/') && !/\.test\.ts$|\/(testing|tests)\//.test(path))
    .flatMap(({ path, text }) =>
      rules
        .filter(
          ({ pattern, allowed }) =>
            pattern.test(text) && !allowed.some((one) => path.startsWith(`runtime/${one}`)),
        )
        .map(
          ({ what }) =>
            `${path} ${what}: read docs/decisions/storage.md before you allow it in image/dev/erasing.ts`,
        ),
    );
}
