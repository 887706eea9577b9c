/** The environment variables that `trivet up` gives the programs of its nodes. */

export const localVariables = {
  isNode: 'TRIVET_LOCAL_NODE',
  slots: 'TRIVET_FILE_SLOTS',
  power: 'TRIVET_POWER_SWITCH',
} as const;

/** Such a node shares its kernel with the other nodes, so it cannot have DRBD. */
export const isLocalNode = process.env[localVariables.isNode] === '1';

/** Whether something takes the place of the unit that switches a machine off. */
export const hasPowerSwitch = process.env[localVariables.power] === '1';

/** The directory whose files take the place of a machine's partitions and journal; null without one. */
export const fileSlots = process.env[localVariables.slots] || null;

/** The `target` of versions for local nodes. No machine installs them. */
export const localTarget = 'local';
