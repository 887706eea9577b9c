/** The machine on which this program runs. */
import os from 'node:os';
import { machineNetworks } from '../../cluster/network/machine-networks.ts';
import { type Machine, machineAt, runProgram } from './machine.ts';

export function thisMachine(): Machine {
  return machineAt('/', {
    run: runProgram,
    networks: machineNetworks,
    isRoot: process.getuid?.() === 0,
    architecture: process.arch,
    memoryBytes: os.totalmem(),
  });
}
