/** Joins each declaration with its code, which is loaded when the component is first enabled. */

import type { MethodTable, Row, Rows } from '../../admin/methods.ts';
import { isAddonName } from '../../config/addons/list.ts';
import type { Component } from '../component.ts';
import { declarations } from '../list.ts';
import { isAddonEnabled } from '../needs.ts';

export const components: readonly Component[] = declarations.map(({ name, folder = name, ...rest }) => ({
  ...rest,
  name,
  folder,
  ...(isAddonName(name) && { isEnabled: ({ addons }) => isAddonEnabled(addons, name) }),
  // The bundler includes every file that this path can name.
  load: () => import(`../${folder}/start.ts`),
}));

export interface Owner extends Component {
  readonly row: Row;
}

let tables: Promise<readonly (readonly [Component, MethodTable<Rows>])[]> | undefined;

/** Returns the components that answer an administration method. The first call loads their tables. */
export async function findOwners(method: string): Promise<readonly Owner[]> {
  tables ??= Promise.all(
    components
      .filter(({ hasMethods }) => hasMethods)
      .map(async (one) => [one, (await import(`../${one.folder}/methods.ts`)).methods]),
  );
  return (await tables).flatMap(([component, table]) => {
    const row = table.row(method);
    return row ? { ...component, row } : [];
  });
}
