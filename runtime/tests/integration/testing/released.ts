/**
 * Provides executables and data of released versions, which are stored outside the repository. Tests check
 * that the current version works with them.
 */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { zstdDecompressSync } from 'node:zlib';
import type { Test } from 'tap';

export const firstRelease = '6a6d59a';
export const secondRelease = 'b9ca5c5';

/**
 * Returns the directory with the files of a release. If this machine has none, returns null and reports a
 * skipped test.
 */
function releasedFiles(t: Test, commit: string): string | null {
  const { TRIVET_RELEASED: folder = '' } = process.env;
  const files = path.join(folder, commit);
  if (folder !== '' && existsSync(files)) return files;
  const reason = `Release ${commit} is missing: set TRIVET_RELEASED to the folder with the released versions`;
  t.pass(reason, { skip: reason });
  return null;
}

/**
 * Unpacks the executable of a release into a directory. Returns null if this machine does not have the
 * release.
 */
export function unpackReleasedProgram(t: Test, commit: string, directory: string): string | null {
  const files = releasedFiles(t, commit);
  if (files === null) return null;
  const program = path.join(directory, `trivet-${commit}`);
  writeFileSync(program, zstdDecompressSync(readFileSync(path.join(files, 'trivet-x86_64.zst'))));
  chmodSync(program, 0o755);
  return program;
}

/**
 * Unpacks the data directory of a cluster member that ran the released version. Returns false if this machine
 * does not have the release.
 */
export function unpackReleasedMember(t: Test, commit: string, directory: string): boolean {
  const files = releasedFiles(t, commit);
  if (files === null) return false;
  const archive = zstdDecompressSync(readFileSync(path.join(files, 'member.tar.zst')));
  execFileSync('tar', ['-x', '-C', directory], { input: archive });
  return true;
}
