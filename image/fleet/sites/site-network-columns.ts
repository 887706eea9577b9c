/** Reads the columns of a table of sites that describe a site's network, for each of its machines. Pure. */
import type { MachineValues } from '../../media/flash/machine-values.ts';
import type { CsvRow } from '../factory/csv.ts';
import { describeFault, findCellFault, valueNameOf } from '../factory/read-machines.ts';

/** Returns null for other columns. A site's `name` and `witness` are not those of a machine. */
export function networkColumnOf(heading: string): keyof MachineValues | null {
  const name = /^(label|value)[\s:]/i.test(heading) ? null : valueNameOf(heading);
  return name === 'name' || name === 'witness' ? null : name;
}

/** The column `address` lists one address for each machine. @throws what `refuse` returns */
export function readNetworkCells(
  columns: readonly (keyof MachineValues | null)[],
  { cells, exact }: CsvRow,
  refuse: (why: string) => Error,
): MachineValues {
  const values: MachineValues = Object.fromEntries(
    columns.flatMap((column, index) => {
      // The name and the password of a Wi-Fi network can begin with a space or an equals sign.
      const text = (column === 'wifi' || column === 'wifiPassword' ? exact : cells)[index];
      return column && text ? [[column, text]] : [];
    }),
  );
  const fault = findCellFault(values);
  if (fault !== null) throw refuse(describeFault(fault));
  return values;
}

/** Returns the values of each machine; null if the site has another number of addresses. */
export function valuesOfMachines(values: MachineValues, count: number): readonly MachineValues[] | null {
  const addresses = values.address?.split(/[\s,]+/).filter(Boolean);
  if (addresses === undefined) return Array.from({ length: count }, () => values);
  return addresses.length === count ? addresses.map((address) => ({ ...values, address })) : null;
}
