import t from 'tap';
import { formatCommand, type QemuOptions, qemuArguments } from './command-line.ts';

const options: QemuOptions = {
  name: 'n1',
  board: { machine: 'q35', processor: 'max', tpmDevice: 'tpm-crb' },
  accelerator: 'tcg',
  memoryMebibytes: 512,
  diskFile: '/tmp/a,b/n1.qcow2',
  writeLogFile: null,
  networkSocket: '/tmp/x/n1.net',
  macAddress: '52:54:00:00:00:01',
  boot: { kind: 'firmware', codeFile: '/usr/share/code.fd', variablesFile: '/tmp/x/n1.vars' },
};

t.test('qemuArguments boots with firmware whose variables can be written', async (t) => {
  const line = qemuArguments(options).join(' ');
  t.match(line, 'if=pflash,unit=0,format=raw,readonly=on,file=/usr/share/code.fd');
  t.match(line, 'if=pflash,unit=1,format=raw,file=/tmp/x/n1.vars');
  t.notMatch(line, '-kernel');
});

t.test(
  'qemuArguments gives the emulator a sixteenth of the host memory as cache, within limits',
  async (t) => {
    const lineFor = (gibibytes: number): string =>
      qemuArguments({ ...options, hostMemoryBytes: gibibytes * 2 ** 30 }).join(' ');
    t.match(lineFor(1), 'tb-size=128 ');
    t.match(lineFor(8), 'tb-size=512 ');
    t.match(lineFor(64), 'tb-size=1024 ');
  },
);

t.test('qemuArguments switches off random addresses only for emulated machines', async (t) => {
  t.ok(qemuArguments(options).includes('type=11,value=io.systemd.stub.kernel-cmdline-extra=norandmaps'));
  t.notMatch(qemuArguments({ ...options, accelerator: 'kvm' }).join(' '), 'norandmaps');
});

t.test('qemuArguments puts all options of the kernel into the one string that the stub reads', async (t) => {
  const firmwareStrings = ['io.systemd.stub.kernel-cmdline-extra=loglevel=6', 'other'];
  t.strictSame(
    qemuArguments({ ...options, firmwareStrings }).filter((word) => word.startsWith('type=11')),
    ['type=11,value=other', 'type=11,value=io.systemd.stub.kernel-cmdline-extra=loglevel=6 norandmaps'],
  );
});

t.test('qemuArguments lets only the firmware write its variables if Secure Boot requires this', async (t) => {
  const boot = { ...options.boot, protectsVariables: true } as QemuOptions['boot'];
  const line = qemuArguments({ ...options, boot }).join(' ');
  t.match(line, /-M q35,\S*smm=on/);
  t.match(line, '-global driver=cfi.pflash01,property=secure,value=on');
  t.notMatch(qemuArguments(options).join(' '), 'property=secure');
});

t.test('qemuArguments sets the clock and the firmware’s strings', async (t) => {
  t.match(qemuArguments(options).join(' '), '-rtc base=utc ');
  const line = qemuArguments({
    ...options,
    clock: '1970-01-01T00:00:00',
    firmwareStrings: ['a:b=c,d'],
  });
  t.match(line.join(' '), '-rtc base=1970-01-01T00:00:00 ');
  t.match(line.join(' '), '-smbios type=11,value=a:b=c,,d ');
});

t.test('qemuArguments boots a kernel directly', async (t) => {
  const boot = { kind: 'direct', kernelFile: '/k', initrdFile: '/i', commandLine: 'quiet a=b' } as const;
  const line = qemuArguments({ ...options, boot });
  t.equal(line[line.indexOf('-append') + 1], 'quiet a=b norandmaps');
  t.notOk(line.some((word) => word.includes('pflash')));
});

t.test('qemuArguments doubles commas in paths and honours flushes of the guest', async (t) => {
  const drive = qemuArguments(options).find((word) => word.includes('id=disk'));
  t.match(drive, 'file=/tmp/a,,b/n1.qcow2');
  t.match(drive, 'cache=writeback');
});

t.test('qemuArguments records writes and flushes if requested', async (t) => {
  const line = qemuArguments({ ...options, writeLogFile: '/tmp/a,b/n1.writes' }).join(' ');
  t.match(line, 'node-name=writes,driver=file,cache.no-flush=on,filename=/tmp/a,,b/n1.writes');
  t.match(line, 'node-name=disk,driver=blklogwrites,file=overlay,log=writes');
  t.notMatch(line, 'if=none');
});

t.test('qemuArguments adds no network card without a switch', async (t) => {
  t.notOk(qemuArguments({ ...options, networkSocket: null }).some((word) => word.includes('net')));
});

t.test('formatCommand quotes words that a shell would split', async (t) => {
  t.equal(
    formatCommand('qemu', ['-append', "a b='c'", '-m', '512']),
    "qemu -append 'a b='\\''c'\\''' -m 512",
  );
});

t.test('qemuArguments makes the disk an SD card if requested', async (t) => {
  const line = qemuArguments({ ...options, diskBus: 'sd-card' }).join(' ');
  t.match(line, '-device sdhci-pci -device sd-card,drive=disk');
  t.notMatch(line, 'virtio-blk-pci');
  t.match(qemuArguments(options).join(' '), '-device virtio-blk-pci,drive=disk,bootindex=1');
});

t.test(
  'qemuArguments can connect a machine to a network of its own, which has no access to other networks',
  async (t) => {
    const line = qemuArguments({ ...options, networkSocket: null, ownNetwork: true }).join(' ');
    t.match(line, '-netdev user,id=net,restrict=on -device virtio-net-pci,netdev=net,');
  },
);

t.test('qemuArguments connects the machine to an existing TPM', async (t) => {
  const line = qemuArguments({ ...options, tpmSocket: '/tmp/a,b/n1.tpm' }).join(' ');
  t.match(line, '-chardev socket,id=tpm-process,path=/tmp/a,,b/n1.tpm');
  t.match(line, '-tpmdev emulator,id=tpm,chardev=tpm-process -device tpm-crb,tpmdev=tpm');
  t.notMatch(qemuArguments(options).join(' '), 'tpm');
});
