/** Compiles drivers for both architectures as an ordinary user, and loads the one for arm64 in QEMU. */
import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t from 'tap';
import type { ArchitectureName } from '../../../base/architecture.ts';
import { openCache } from '../../../base/cache/cache.ts';
import { encodeCpio } from '../../../base/formats/cpio/cpio.ts';
import { boardOf } from '../../../local/qemu/machine/board.ts';
import { provideInputs } from '../../packages/inputs.ts';
import { unpackPackages } from '../../packages/unpack.ts';
import { planImage } from '../../plan/plan.ts';
import { readRecipe } from '../../recipe/parse.ts';
import { kernelFileOf, kernelVersionOf } from '../../root/modules.ts';
import { developmentKeys } from '../../signing/development-keys.ts';
import { withModuleSignature } from '../../signing/module-signature.ts';
import { signerOf } from '../../signing/signer.ts';
import { hostArchitecture } from '../../tools/tools.ts';
import { moduleFields } from '../module-fields.ts';
import { compileDriver } from './compile-driver.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

const directory = mkdtempSync(path.join(tmpdir(), 'trivet-'));
const at = (...names: string[]): string => path.join(directory, ...names);
t.teardown(() => rmSync(directory, { recursive: true, force: true }));

/** Copies the packages out of the cache, which another user may be unable to read. */
async function prepare(name: ArchitectureName) {
  const kernel = 'kernel: { flavour: rt, drivers: [v4l2loopback-dkms] }';
  writeFileSync(at('recipe.yaml'), `extends: cloud-${name}\nname: drivers\n${kernel}\n`);
  const [cache, plan] = [openCache(), planImage(await readRecipe(at('recipe.yaml')), '1.0')];
  const { lock, packageTree } = await provideInputs({
    plan,
    cache,
    lockFile: null,
    offline: false,
    warn() {},
  });
  const copy = async (part: string, packages: typeof lock.base = []) => {
    execFileSync('cp', ['-a', await unpackPackages(cache, packages), at(`${name}-${part}`)]);
    return at(`${name}-${part}`);
  };
  const { compiler, kbuild } = lock.hosts[hostArchitecture.name]!;
  const trees = {
    compiler: await copy('compiler', compiler),
    kbuild: await copy('kbuild', kbuild),
    headers: await copy('headers', lock.headers),
  };
  const sources = path.join(await copy('sources', lock.extra), 'usr/src');
  const source = { title: 'v4l2loopback-dkms', folder: path.join(sources, readdirSync(sources)[0]!) };
  const kernelVersion = await kernelVersionOf(packageTree);
  const read = (...names: string[]) => readFileSync(path.join(packageTree, ...names));
  const media = `usr/lib/modules/${kernelVersion}/kernel/drivers/media`;
  const forBoot = {
    kernel: readFileSync(kernelFileOf(packageTree, kernelVersion, 'vmlinuz')),
    busybox: read('usr/bin/busybox'),
    'mc.ko.xz': read(media, 'mc/mc.ko.xz'),
    'videodev.ko.xz': read(media, 'v4l2-core/videodev.ko.xz'),
  };
  return { forBoot, build: { ...plan, kernelVersion, trees }, source };
}

const [x86, arm] = [await prepare('x86_64'), await prepare('arm64')];
cpSync(path.join(import.meta.dirname, 'testing/greeting'), at('greeting'), { recursive: true });
const signer = signerOf(await developmentKeys());
chmodSync(directory, 0o755);
if (process.getuid!() === 0) {
  execFileSync('chown', ['-R', '65534:65534', directory]);
  process.setgroups!([]);
  process.setgid!(65534);
  process.setuid!(65534);
}
const cache = { directory: at('cache') };

for (const { build, source } of [x86, arm])
  await t.test(`two builds for ${build.architecture.name} give the same module`, { timeout }, async (t) => {
    const [first] = await compileDriver(cache, build, source);
    const [second] = await compileDriver({ directory: at('another/cache') }, build, source);
    t.ok(first!.equals(second!));
    t.equal(first!.readUInt16LE(18), build.architecture.elf.machine);
    t.equal(moduleFields(first!, 'vermagic')[0]!.split(' ')[0], build.kernelVersion);
    t.strictSame(moduleFields(first!, 'depends'), ['videodev']);
  });

await t.test(
  'a folder without dkms.conf is compiled, and its faults stop the build',
  { timeout },
  async (t) => {
    const compile = () => compileDriver(cache, x86.build, { title: 'greeting', folder: at('greeting') });
    writeFileSync(at('greeting/stale.ko'), 'for another kernel');
    const modules = await compile();
    t.strictSame(
      modules.flatMap((one) => moduleFields(one, 'name')),
      ['greeting'],
    );
    t.notOk(modules[0]!.includes(directory), 'the module does not name the folder of the build');

    mkdirSync(at('greeting/include'));
    writeFileSync(at('greeting/include/own.h'), '');
    appendFileSync(at('greeting/greeting.c'), '#include <own.h>\n');
    writeFileSync(at('greeting/Kbuild'), '\ufeffobj-m += greeting.o\r\nccflags-y += -I$(PWD)/include\r\n');
    t.equal((await compile()).length, 1, 'a file from Windows, with headers below $(PWD)');

    symlinkSync('../../other.h', at('greeting/include/other.h'));
    await t.rejects(compile(), /include\/other.h in greeting is a link to \S+ outside the folder/);
    rmSync(at('greeting/include/other.h'));

    appendFileSync(
      at('greeting/greeting.c'),
      'int gone(void);\nint use(void);\nint use(void) { return gone(); }\n',
    );
    await t.rejects(compile(), /greeting does not compile for Linux \d.*\n.*"gone".*undefined/);

    const settings = 'PACKAGE_NAME=greeting\nPACKAGE_VERSION=1\nDEST_MODULE_LOCATION[0]=/extra\n';
    writeFileSync(at('greeting/dkms.conf'), settings);
    writeFileSync(at('greeting/greeting.c'), '#include <linux/removed.h>\n');
    await t.rejects(compile(), /does not compile.*\n.*greeting\.c:\d+:\d+: fatal error: linux\/removed\.h/);

    writeFileSync(at('greeting/dkms.conf'), `${settings}MAKE[0]="make\nBUILT_MODULE_NAME[1]=second\n`);
    await t.rejects(compile(), /correct the dkms.conf of greeting: line 4: unexpected EOF/);

    writeFileSync(at('greeting/dkms.conf'), `${settings}BUILD_EXCLUSIVE_CONFIG='!CONFIG_PREEMPT_RT'\n`);
    await t.rejects(compile(), /the dkms.conf of greeting rules out Linux .*-rt-amd64/);
  },
);

await t.test('the kernel for arm64 loads the signed module', { timeout }, async (t) => {
  const [module] = await compileDriver(cache, arm.build, arm.source);
  const init = `#!/busybox sh
/busybox mkdir /sys
/busybox mount -t sysfs sysfs /sys
for file in mc.ko.xz videodev.ko.xz driver.ko; do /busybox insmod $file; done
/busybox cat /sys/class/video4linux/video0/name
/busybox poweroff -f
`;
  const { kernel, ...others } = arm.forBoot;
  const driver = withModuleSignature(module!, signer.signModule(module!));
  const files = Object.entries({ ...others, init: Buffer.from(init), 'driver.ko': driver });
  const entries = files.map(([name, data]) => ({ kind: 'file', name, executable: true, data }) as const);
  writeFileSync(at('initrd'), encodeCpio(entries, 1));
  writeFileSync(at('kernel'), kernel);
  const machine =
    '-M virt -cpu cortex-a72 -m 512 -nographic -nic none -no-reboot -kernel kernel -initrd initrd';
  const words = [...machine.split(' '), '-append', 'console=ttyAMA0 quiet panic=-1'];
  const printed = execFileSync(boardOf('arm64').program, words, { cwd: directory, timeout: 600_000 });
  t.match(String(printed), /^Dummy video device/m);
});
