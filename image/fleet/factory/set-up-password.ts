/** Makes the section `setUp` of a device's `machine.yaml`, which its label shows. */
import { randomInt } from 'node:crypto';
import type { BatchDevice } from '../../../runtime/cluster/vouchers/format/manifest.ts';

export interface SetUp {
  readonly ssid?: string | undefined;
  readonly password: string;
}

/** Without the characters that people confuse: 0, o, 1, i and l. Twelve of them have 59 bits. */
const alphabet = 'abcdefghjkmnpqrstuvwxyz23456789';
/** A longer name of the set-up network would take two lines of the label. */
const maxNameLength = 16;

export function makeSetUp({ id, name }: Pick<BatchDevice, 'id' | 'name'>): SetUp {
  const group = (): string => Array.from({ length: 4 }, () => alphabet[randomInt(alphabet.length)]).join('');
  return {
    ssid: `setup-${name !== null && name.length <= maxNameLength ? name : id}`,
    password: [group(), group(), group()].join('-'),
  };
}
