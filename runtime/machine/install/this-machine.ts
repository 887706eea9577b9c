/** The machine on which this program runs. */
import os from 'node:os';
import { type Machine, machineAt, runProgram } from './machine.ts';

export function thisMachine(): Machine {
  return machineAt('/', {
    run: runProgram,
    isRoot: process.getuid?.() === 0,
    architecture: process.arch,
    memoryBytes: os.totalmem(),
  });
}
