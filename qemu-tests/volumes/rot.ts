/** Changes blocks of one copy behind DRBD's back, as a card does. It needs a volume of one group. */
import type { LabMachine } from './lab/lab-machine.ts';
import { copies, mounted } from './one-volume.ts';

export const rootInode = 2;
const file = `$(echo ${copies}/*/data)`;
const read = (block: string | number) => `dd if=${file} bs=4k skip=${block} count=1 iflag=direct 2>/dev/null`;

/** Returns the first block of a file or directory. The freeze moves the journal's content to its places. */
export async function firstBlockOf(writer: LabMachine, inode: number): Promise<number> {
  const block = await writer.run(`fsfreeze --freeze ${mounted}/..; fsfreeze --unfreeze ${mounted}/..
    table=$(${read(1)} | od -An -tu4 -j8 -N4)
    ${read(`$((table + ${Math.floor((inode - 1) / 16)}))`)} | od -An -tu4 -j${((inode - 1) % 16) * 256 + 60} -N4`);
  if (!(Number(block) > 1)) throw new Error(`the inode ${inode} has no block: ${block}`);
  return Number(block);
}

export async function zeroBlock(machine: LabMachine, block: number): Promise<void> {
  await machine.run(`dd if=/dev/zero of=${file} bs=4k seek=${block} count=1 oflag=direct conv=notrunc,fsync`);
}

export async function isZeroed(machine: LabMachine, block: number): Promise<boolean> {
  const [all, others] = (
    await machine.run(`${read(block)} | wc -c; ${read(block)} | tr -d '\\0' | wc -c`)
  ).split('\n');
  if (all !== '4096') throw new Error(`${machine.name} cannot read the block ${block}`);
  return others === '0';
}
