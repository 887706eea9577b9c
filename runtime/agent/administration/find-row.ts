/** Finds the row of an administration method in all tables. */
import type { Row } from '../../admin/methods.ts';
import { blankMethods, upkeepMethods } from '../../cluster/backup/methods.ts';
import { clusterMethods } from '../../cluster/methods.ts';
import { findOwners } from '../../components/runner/components.ts';
import { agentMethods } from '../methods.ts';

/** Returns undefined for the methods of components. */
export function findOwnRow(method: string): Row | undefined {
  return (
    clusterMethods.row(method) ??
    agentMethods.row(method) ??
    upkeepMethods.row(method) ??
    blankMethods.row(method)
  );
}

/** An unknown method has the defaults of a row. */
export async function findRow(method: string): Promise<Row> {
  return findOwnRow(method) ?? (await findOwners(method))[0]?.row ?? {};
}
