import t from 'tap';
import { architectureNames } from '../../../base/architecture.ts';
import { acceleratorFor } from './accelerator.ts';
import { boardOf } from './board.ts';
import { type QemuOptions, qemuArguments } from './command-line.ts';

t.test(
  'boardOf returns a board for every architecture, with separate files for firmware and its variables',
  async (t) => {
    for (const name of architectureNames) {
      const board = boardOf(name);
      t.match(board.program, /^qemu-system-/);
      t.match(board.firmwareFiles.code, /_CODE/);
      t.match(board.firmwareFiles.variables, /_VARS/);
    }
    t.match(boardOf('arm64'), { program: 'qemu-system-aarch64', firmwarePackage: 'qemu-efi-aarch64' });
    t.match(boardOf('arm64').machine, /^virt,/);
  },
);

t.test('acceleratorFor uses KVM only if the host has the architecture of the board', async (t) => {
  const own = architectureNames.map(boardOf).filter((board) => acceleratorFor(board, 'kvm') === 'kvm');
  t.same(
    own.map((board) => board.hostArchitecture),
    [process.arch].filter((name) => name === 'x64' || name === 'arm64'),
  );
  t.equal(acceleratorFor(boardOf('arm64'), 'tcg'), 'tcg');
});

const arm: QemuOptions = {
  name: 'n1',
  board: boardOf('arm64'),
  accelerator: 'tcg',
  memoryMebibytes: 512,
  diskFile: '/tmp/x/n1.qcow2',
  writeLogFile: null,
  networkSocket: null,
  macAddress: '52:54:00:00:00:01',
  boot: { kind: 'u-boot', file: '/cache/u-boot.bin' },
};

t.test('qemuArguments starts u-boot instead of UEFI on an arm64 board', async (t) => {
  const line = qemuArguments(arm).join(' ');
  t.match(line, '-M virt,gic-version=max ');
  t.match(line, '-cpu cortex-a72 ');
  t.match(line, '-bios /cache/u-boot.bin');
  t.notMatch(line, 'pflash');
  t.notMatch(line, '-kernel');
});

t.test('qemuArguments gives an arm64 board UEFI firmware as flash', async (t) => {
  const board = boardOf('arm64');
  const boot = {
    kind: 'firmware',
    codeFile: board.firmwareFiles.code,
    variablesFile: '/tmp/x/n1.vars',
  } as const;
  const line = qemuArguments({ ...arm, boot }).join(' ');
  t.match(line, `if=pflash,unit=0,format=raw,readonly=on,file=${board.firmwareFiles.code}`);
  t.notMatch(line, '-bios');
});

t.test('qemuArguments uses the processor of the host under KVM', async (t) => {
  const line = qemuArguments({ ...arm, accelerator: 'kvm' }).join(' ');
  t.match(line, '-accel kvm -cpu max ');
});
