/** Reads the answer of the helper's `checkReplica`: an exit code, and the output of `e2fsck -f`. Pure. */

/** The exit code of e2fsck has this bit, or a higher one, if errors are left. */
const errorsLeft = 4;

/**
 * These lines show no loss. After an error, ext4 leaves the deleted files that were still open, also on a
 * sound copy.
 */
const harmless = [
  /^(e2fsck \d|Pass \d|Warning: skipping journal recovery)/,
  /^(Fix|Clear|Optimize)\? no$|^IGNORED\.$/,
  /^Deleted inode \d+ has zero dtime|corrupted orphan linked list|part of the orphaned inode list/,
  /extent tree \(at level \d+\) could be (shorter|narrower)/,
];

/** Returns the lines that show damage to files or folders; '' if there are none. */
export function findingsOf(answer: string): string {
  const [code = '', ...lines] = answer.split('\n').map((line) => line.trim());
  // The last pass checks bitmaps and counts, which a repair makes again from the files.
  const last = lines.findIndex((line) => line.startsWith('Pass 5:'));
  const findings = (last < 0 ? lines : lines.slice(0, last)).filter(
    (line) => line !== '' && !harmless.some((pattern) => pattern.test(line)),
  );
  return [...findings, ...(last < 0 ? [`ended early with the code ${code}`] : [])].join('\n');
}

export function isRepaired(answer: string): boolean {
  return Number.parseInt(answer, 10) < errorsLeft;
}
