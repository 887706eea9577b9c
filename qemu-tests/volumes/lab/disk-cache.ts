/** Makes a disk lose the writes that its machine had not flushed. `disk-cache.c` records them. */
import { closeSync, openSync, readFileSync, truncateSync, writeSync } from 'node:fs';

const headBytes = 16;

/** Returns the number of lost writes. */
export function loseCache(disk: string): number {
  const log = readFileSync(`${disk}.undo`);
  const writes: [position: number, old: Buffer][] = [];
  for (let at = 0; at + headBytes <= log.length;) {
    const end = at + headBytes + Number(log.readBigInt64LE(at + 8));
    writes.push([Number(log.readBigInt64LE(at)), log.subarray(at + headBytes, end)]);
    at = end;
  }
  const file = openSync(disk, 'r+');
  for (const [position, old] of writes.toReversed()) writeSync(file, old, 0, old.length, position);
  closeSync(file);
  truncateSync(`${disk}.undo`);
  return writes.length;
}
