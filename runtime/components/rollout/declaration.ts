/** Declares the component that updates the machines, one at a time. */
import type { Declaration } from '../declaration.ts';

export const rollout = {
  name: 'rollout',
  lease: 'workloads',
  hasMethods: true,
  problems: {
    UpdateFailed: {
      command: 'trivet update status',
      help: 'A version has failed, so no further machine installs it. Install a repaired version with a higher number. If the cause was elsewhere, repeat the update with `--retry`.',
    },
    UpdatePostponed: {
      command: 'trivet update status',
      help: 'A machine has rolled back, but the power or the network may be the cause. It [tries the version again](updates.md#new-trials) by itself. To prevent that, withdraw the version or pause the updates.',
    },
    UpdateHeld: {
      command: 'trivet update status',
      help: 'The rollout cannot read its state, or [cannot judge an updated machine](updates.md#when-a-version-fails). The message names the command that lets it go on.',
    },
    UpdateSkipped: {
      command: 'trivet update status',
      help: 'A machine could not install a version within two hours. Correct the cause in the message, and repeat the update with `--retry`.',
    },
    UpdateNotUndone: {
      command: 'trivet update status',
      help: 'A machine cannot [return to its previous version](updates.md#when-a-version-fails). Install a repaired version with a higher number.',
    },
    MachineBehind: {
      command: 'trivet update status',
      help: 'A machine [is behind](updates.md#machines-that-are-behind), and cannot get the version by itself. The message names the step.',
    },
    UpdateWindowMissing: {
      command: 'trivet update status',
      help: 'A site of one or two machines has an update source, but no time at which it may restart. Set `updates.windows`, or set `updates.automatic` to `false`.',
    },
    UpdateSourceUnusable: {
      command: 'trivet update status',
      help: 'The update source cannot be read, or has not changed for 30 days. Check the uplink and [the published files](updates.md#publish-updates).',
    },
  },
} as const satisfies Declaration;
