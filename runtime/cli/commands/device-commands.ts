/** All commands of the runtime, in the order of the help. */

import type { Command } from '../words/command.ts';
import { addonCommands } from './addon-commands.ts';
import { backupCommands } from './backup-commands.ts';
import { clusterCommands } from './cluster-commands.ts';
import { dataCommands } from './data-commands.ts';
import { imageCommands } from './image-commands.ts';
import { installCommands } from './install-commands.ts';
import { kubernetesCommands } from './kubernetes-commands.ts';
import { localCommands } from './local-commands.ts';
import { machineCommands } from './machine-commands.ts';
import { remoteAccessCommand } from './remote-access-commands.ts';
import { serviceCommands } from './service-commands.ts';
import { volumeCommands } from './volume-commands.ts';

export const deviceCommands: readonly Command[] = [
  ...clusterCommands,
  ...serviceCommands,
  ...addonCommands,
  remoteAccessCommand,
  ...machineCommands,
  ...kubernetesCommands,
  ...volumeCommands,
  ...imageCommands,
  ...backupCommands,
  ...dataCommands,
  ...installCommands,
  ...localCommands,
];
