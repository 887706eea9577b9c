/** A Debian machine for the tests of the installation: a directory as root, and a fake systemctl. */
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { type Machine, machineAt, type ProgramResult } from '../machine.ts';

export interface FakeMachine extends Machine {
  /** The command lines of all programs that were started. */
  readonly commands: readonly string[];
  /** Writes a file with its directories. */
  write(file: string, text: string): void;
  /** Returns all files, links and directories, with the contents of the files. */
  list(): readonly string[];
}

export interface FakeOptions {
  readonly isRoot?: boolean;
  readonly memoryBytes?: number;
  readonly networks?: readonly string[];
  /** The answers of programs, by the start of the command line. Default: success without output. */
  readonly answers?: Readonly<Record<string, Partial<ProgramResult>>>;
}

const mountList = '/proc/self/mountinfo';
const usualAnswers = {
  'systemctl --version': { output: 'systemd 257 (257.7-1)\n+PAM\n' },
  'systemctl is-active': { status: 3 },
};

export function fakeMachine(t: Test, options: FakeOptions = {}): FakeMachine {
  const root = mkdtempSync(path.join(tmpdir(), 'trivet-'));
  t.teardown(() => rmSync(root, { recursive: true, force: true }));
  const commands: string[] = [];
  const answers = { ...usualAnswers, ...options.answers };
  const run = (program: string, words: readonly string[]): ProgramResult => {
    const command = [program, ...words].join(' ');
    commands.push(command);
    const answer = Object.entries(answers).find(([start]) => command.startsWith(start))?.[1];
    if (program === 'umount' && answer === undefined) {
      const lines = readFileSync(path.join(root, mountList), 'utf8').split('\n');
      write(mountList, lines.filter((line) => line.split(' ')[4] !== words.at(-1)).join('\n'));
    }
    return { status: 0, output: '', ...answer };
  };
  const { isRoot = true, memoryBytes = 2e9, networks = [] } = options;
  const machine = machineAt(root, {
    run,
    networks: () => networks,
    isRoot,
    memoryBytes,
    architecture: 'x64',
  });
  const write = (file: string, text: string): void => {
    mkdirSync(path.dirname(machine.at(file)), { recursive: true });
    writeFileSync(machine.at(file), text);
  };
  for (const directory of ['run/systemd/system', 'etc/systemd/system', 'var/lib', 'usr/bin', 'usr/local'])
    mkdirSync(path.join(root, directory), { recursive: true });
  write('/sys/fs/cgroup/cgroup.controllers', 'cpu memory pids\n');
  write(mountList, '');
  return { ...machine, commands, write, list: () => listBelow(root, '/') };
}

function listBelow(root: string, directory: string): readonly string[] {
  return readdirSync(path.join(root, directory), { withFileTypes: true })
    .flatMap((entry) => {
      const file = path.join(directory, entry.name);
      if (entry.isDirectory()) return [`${file}/`, ...listBelow(root, file)];
      if (entry.isSymbolicLink()) return [`${file} -> ${readlinkSync(path.join(root, file))}`];
      return [`${file}: ${readFileSync(path.join(root, file), 'utf8')}`];
    })
    .sort();
}
