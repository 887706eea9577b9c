/** Lists and deletes Trivet's tables in nftables. */
import { existsSync } from 'node:fs';
import { findProgram, type Machine } from './machine.ts';
import { installPaths } from './paths.ts';

const engineNft = `${installPaths.engine}/bin/nft`;

const nftOf = (machine: Machine): string => (existsSync(machine.at(engineNft)) ? engineNft : 'nft');

/** Returns names such as `ip trivet-services`. */
export function listOwnTables(machine: Machine): readonly string[] {
  return (
    machine.run(nftOf(machine), ['list', 'tables']).output.match(/(?<=^table )\w+ trivet-[\w-]+$/gm) ?? []
  );
}

export function deleteOwnTables(machine: Machine): void {
  for (const table of listOwnTables(machine))
    machine.run(nftOf(machine), ['delete', 'table', ...table.split(' ')]);
}

/**
 * The engine's `nft` writes the tables until the host gets its own. An older `nft` crashes on these tables.
 * The agent writes deleted tables again, and then uses the host's program.
 */
export function dropUnreadableTables(machine: Machine): void {
  const nft = findProgram(machine, 'nft');
  if (nft === null || !existsSync(machine.at(engineNft))) return;
  if (machine.run(nft, ['--terse', 'list', 'sets']).hasCrashed) deleteOwnTables(machine);
}
