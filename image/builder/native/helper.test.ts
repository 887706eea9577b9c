/** Runs the helper in namespaces of its own, and sends requests with the agent's client. */

import { once } from 'node:events';
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmdirSync,
  rmSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import t from 'tap';
import { askHelper, type HelperRequest, relayThroughHelper } from '../../../runtime/base/helper.ts';
import { PodFreezer } from '../../../runtime/kubernetes/node/pods/pod-freezer.ts';
import { until } from '../../../runtime/testing/until.ts';
import { cannotChangeOwners, cannotCreate, Namespaces } from './testing/namespaces.ts';
import { linkJobs } from './testing/programs.ts';
import { startHelper } from './testing/start-helper.ts';

const programs = t.testdir({});
await linkJobs(programs);

t.test('mountTmpfs sets size and mode, and unmount removes the tmpfs', { skip: cannotCreate }, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  await ask({ operation: 'makeDirectory', path: `${pods}/a/volumes/cache`, mode: 0o755 });
  const mount = {
    operation: 'mountTmpfs',
    path: `${pods}/a/volumes/cache`,
    sizeBytes: 1 << 20,
    mode: 0o1777,
  } as const;
  await ask(mount);
  t.equal(await shell('stat -c %a a/volumes/cache && stat -f -c "%T %b" a/volumes/cache'), '1777\ntmpfs 256');
  await shell('touch a/volumes/cache/file');
  await ask(mount);
  t.equal(await shell('ls a/volumes/cache'), 'file', 'a repeated request changes nothing');
  await t.rejects(ask({ operation: 'remove', path: `${pods}/a` }), {
    code: 'EBUSY',
    message: /Unmount it first/,
  });
  for (const _ of ['first', 'repeated']) await ask({ operation: 'unmount', path: mount.path });
  t.equal(await shell('ls a/volumes/cache'), '');
});

t.test(
  'bindHostPath mounts files and directories, read-write or read-only',
  { skip: cannotCreate },
  async (t) => {
    const { pods, ask, shell } = await startHelper(t);
    await shell('mkdir -p a/data/sub a/mounts && echo content > a/data/sub/file');
    const directory = {
      operation: 'bindHostPath',
      source: `${pods}/a/data/sub`,
      target: `${pods}/a/mounts/0`,
      options: '',
    } as const;
    await ask(directory);
    await ask(directory);
    await ask({
      operation: 'bindHostPath',
      source: `${pods}/a/data/sub/file`,
      target: `${pods}/a/mounts/1`,
      options: 'ro',
    });
    t.equal(await shell('cat a/mounts/0/file a/mounts/1'), 'content\ncontent');
    t.match(await shell('echo more >> a/mounts/1'), /Read-only file system/);
    t.equal(await shell('echo more >> a/mounts/0/file; cat a/mounts/1'), 'content\nmore');
    await t.rejects(ask({ ...directory, source: `${pods}/a/data` }), {
      code: 'EBUSY',
      message: /Something else/,
    });
    await t.rejects(
      ask({ ...directory, options: 'ro' }),
      { code: 'EBUSY' },
      'an existing writable mount does not fulfil a request for a read-only one',
    );
  },
);

t.test(
  'operations refuse paths that leave the directory through a link or ..',
  { skip: cannotCreate },
  async (t) => {
    const { pods, ask, shell } = await startHelper(t);
    await shell(
      'mkdir a ../outside && touch ../outside/file && ln -s ../../outside a/link && chmod 700 ../outside',
    );
    const link = `${pods}/a/link`;
    const requests: readonly HelperRequest[] = [
      { operation: 'mountTmpfs', path: link, sizeBytes: 4096, mode: 0o777 },
      { operation: 'bindHostPath', source: `${pods}/a`, target: `${link}/target`, options: '' },
      { operation: 'unmount', path: `${link}/file` },
      { operation: 'makeDirectory', path: `${link}/new`, mode: 0o777 },
      { operation: 'remove', path: `${link}/file` },
      { operation: 'setOwner', path: link, mode: 0o777 },
      { operation: 'shareWithGroup', path: link, group: 0 },
    ];
    for (const request of requests) {
      await t.rejects(ask(request), { code: /^(ELOOP|ENOTDIR)$/ }, request.operation);
    }
    for (const outside of [
      '/etc',
      `${pods}/../outside`,
      `${pods}-other/a`,
      pods,
      `${pods}/`,
      `${pods}/./a`,
    ]) {
      await t.rejects(
        ask({ operation: 'remove', path: outside }),
        { code: 'EINVAL', message: /is not below/ },
        outside,
      );
    }
    await ask({ operation: 'shareWithGroup', path: `${pods}/a`, group: 0 });
    await ask({ operation: 'remove', path: `${pods}/a` });
    t.equal(
      await shell('ls; ls ../outside; stat -c %a ../outside'),
      'file\n700',
      'the link itself was removed',
    );
  },
);

t.test('remove and measure work on trees of any depth', { skip: cannotCreate }, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  // The helper moves very deep directories to `.removed-NUMBER`. Give the pod files with such names, to
  // provoke a collision.
  await shell('mkdir -p a/.removed-2/x && touch a/.removed-1 && head -c 1000000 /dev/zero >a/large');
  await shell(`perl -e 'chdir "a"; for (1..9000) { mkdir "d"; chdir "d" }'`);
  const { bytes = 0 } = await ask({ operation: 'measure', path: `${pods}/a` });
  t.ok(bytes >= 1_000_000);
  await ask({ operation: 'remove', path: `${pods}/a` });
  t.equal(await shell('ls'), '');
  t.same(await ask({ operation: 'measure', path: `${pods}/a` }), { ok: true, bytes: 0, files: 0 });
});

t.test('only erase removes volumes, and move replaces nothing', { skip: cannotCreate }, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  await shell('mkdir -p claims/a/x claims/b disks/ssd/replicas/c trash');
  for (const name of ['claims/a', 'claims/a/x', 'trash', 'disks', 'disks/ssd', 'disks/ssd/replicas/c'])
    await t.rejects(ask({ operation: 'remove', path: `${pods}/${name}` }), { code: 'EPERM' }, name);
  const move = (target: string) => ask({ operation: 'move', source: `${pods}/claims/a`, target });
  await t.rejects(move(`${pods}/claims/b`), { code: 'EEXIST' });
  await t.rejects(move(`${pods}/../a`), { code: 'EINVAL' });
  await move(`${pods}/trash/a`);
  t.equal(await shell('ls trash/a'), 'x');
  await ask({ operation: 'erase', path: `${pods}/trash/a` });
  t.equal(await shell('ls trash'), '');
});

t.test('checkHostPath compares types, and creates missing paths', { skip: cannotCreate }, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  const check = (name: string, type: string) =>
    ask({ operation: 'checkHostPath', path: path.resolve(pods, name), type });
  await check('.', 'Directory');
  await check('/dev/null', 'CharDevice');
  await check('a/b', 'DirectoryOrCreate');
  await check('a/b', 'Directory');
  await check('/dev/null', '');
  await t.rejects(check('new', 'Directory'), { code: 'ENOENT' });
  for (const _ of ['first', 'repeated']) await check('new', 'FileOrCreate');
  t.equal(await shell('stat -c "%F %a" new'), 'regular empty file 644');
  await t.rejects(check('new', 'Socket'), { message: /new is not a socket/ });
  await t.rejects(check('new', 'Pipe'), { message: /no type "Pipe"/ });
});

t.test(
  'remove unmounts a bound directory, and never removes its files',
  { skip: cannotCreate },
  async (t) => {
    const { pods, ask, shell } = await startHelper(t);
    const [source, pod] = [path.join(pods, '../disk'), path.join(pods, '../kubelet/pod')];
    await shell(`mkdir -p ${source} ${pod} && touch ${source}/data`);
    const bind = { operation: 'bindHostPath', source, target: `${pod}/v` } as const;
    await t.rejects(ask({ ...bind, options: 'ro,hard' }), { message: /no option "hard"/ });
    for (const removed of [bind.target, pod]) {
      await ask({ ...bind, options: '' });
      t.equal(await shell(`ls ${pod}/v`), 'data');
      await t.rejects(ask({ operation: 'remove', path: removed }), { code: 'EBUSY' });
      await ask({ operation: 'remove', path: removed, unmount: true });
      t.notOk(existsSync(removed));
      t.equal(await shell(`ls ${source}`), 'data');
    }
  },
);

const hasHugePages = process.getuid?.() === 0 && existsSync('/sys/kernel/mm/hugepages/hugepages-2048kB');

t.test('mountHugePages sets the size of pages', { skip: cannotCreate || !hasHugePages }, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  await shell('mkdir a');
  await ask({ operation: 'mountHugePages', path: `${pods}/a`, pageBytes: 2 << 20, mode: 0o777 });
  t.equal(await shell('stat -f -c "%T %S" a'), 'hugetlbfs 2097152');
});

t.test('setOwner and shareWithGroup change a volume', { skip: cannotChangeOwners }, async (t) => {
  const { pods, ask, shell } = await startHelper(t);
  await shell('umask 022; mkdir -p a/sub && touch a/plain && touch a/sub/tool && chmod 700 a/sub a/sub/tool');
  await ask({ operation: 'setOwner', path: `${pods}/a/plain`, user: 1000, mode: 0o600 });
  await ask({ operation: 'shareWithGroup', path: `${pods}/a`, group: 2000 });
  t.equal(
    await shell('stat -c "%n %a %u:%g" a a/plain a/sub a/sub/tool'),
    'a 2775 0:2000\na/plain 660 1000:2000\na/sub 2770 0:2000\na/sub/tool 770 0:2000',
  );
  await shell('touch secret && chmod 400 secret');
  await ask({ operation: 'shareWithGroup', path: `${pods}/secret`, group: 2000, readOnly: true });
  t.equal(await shell('stat -c "%a %g" secret'), '440 2000');
});

/** Returns where cgroup v2 is mounted; null if this user cannot create cgroups there. */
function findCgroups(): string | null {
  const [, mount] = /^\S+ (\S+) cgroup2 /m.exec(readFileSync('/proc/mounts', 'utf8')) ?? [];
  if (mount === undefined) return null;
  try {
    accessSync(mount, constants.W_OK);
    return mount;
  } catch {
    return null;
  }
}

const cgroupMount = findCgroups();
const cannotCreateCgroups = cgroupMount === null && 'this user cannot create a cgroup (version 2)';

t.test(
  'makeCgroup and removeCgroup work below kubepods only',
  {
    skip: cannotCreate || cannotCreateCgroups,
  },
  async (t) => {
    const cgroups = mkdtempSync(path.join(cgroupMount ?? '', 'trivet-test-'));
    t.teardown(() => rmdirSync(cgroups));
    const { ask, shell } = await startHelper(t, ['--cgroups', cgroups]);
    const pod = '/kubepods/burstable/poda';
    await ask({ operation: 'makeCgroup', path: pod });
    await ask({ operation: 'makeCgroup', path: pod, settings: {} });
    t.match(await shell(`ls ${cgroups}${pod}`), /cgroup\.procs/);
    if (readFileSync(`${cgroups}/cgroup.controllers`, 'utf8').includes('pids')) {
      await ask({ operation: 'makeCgroup', path: pod, settings: { 'pids.max': '100' } });
      t.equal(await shell(`cat ${cgroups}${pod}/pids.max`), '100');
    }
    const settings = { 'cgroup.procs': '1' };
    await t.rejects(ask({ operation: 'makeCgroup', path: pod, settings }), {
      message: /cannot have "cgroup.procs"/,
    });
    for (const outside of ['/system.slice', '/kubepods/../a', '/kubepods-other']) {
      await t.rejects(ask({ operation: 'makeCgroup', path: outside }), {
        code: 'EINVAL',
        message: /must be \/kubepods/,
      });
    }
    for (const _ of ['first', 'repeated']) await ask({ operation: 'removeCgroup', path: '/kubepods' });
    t.notMatch(await shell(`ls ${cgroups}`), /kubepods/);
  },
);

t.test('with cgroups v1, removeCgroup works in each hierarchy', { skip: cannotCreate }, async (t) => {
  const cgroups = t.testdir({
    'cpu,cpuacct': { kubepods: { poda: { container: {} }, podb: {} } },
    cpu: t.fixture('symlink', 'cpu,cpuacct'),
    memory: { kubepods: { poda: {} } },
    rdma: {},
  });
  const { ask, shell } = await startHelper(t, ['--cgroups', cgroups]);
  for (const _ of ['first', 'repeated']) await ask({ operation: 'removeCgroup', path: '/kubepods/poda' });
  t.equal(await shell(`cd ${cgroups}; find . -name 'pod*'`), './cpu,cpuacct/kubepods/podb');
});

t.test(
  'a frozen pod is thawed after the work, after a failure, and at the limit',
  { skip: cannotCreate || cannotCreateCgroups },
  async (t) => {
    const cgroups = mkdtempSync(path.join(cgroupMount ?? '', 'trivet-test-'));
    t.teardown(() => rmdirSync(cgroups));
    const { ask, socket } = await startHelper(t, ['--cgroups', cgroups]);
    const [pod, missing] = [{ metadata: { uid: 'a' } }, { metadata: { uid: 'b' } }];
    const group = '/kubepods/besteffort/poda';
    await ask({ operation: 'makeCgroup', path: group });
    const isFrozen = async () =>
      readFileSync(`${cgroups}${group}/cgroup.events`, 'utf8').includes('frozen 1');
    const freezer = new PodFreezer(socket, () => performance.now());
    t.same(await freezer.whileFrozen([pod], 60, isFrozen), { result: true, hasHeld: true });
    t.notOk(await isFrozen());
    t.same(
      [0, performance.now() + 1].map((since) => freezer.wasFrozenSince('a', since)),
      [true, false],
    );
    await t.rejects(freezer.whileFrozen([pod, missing], 60, isFrozen), { code: 'ENOENT' });
    t.notOk(await isFrozen());
    const outlast = () => until('the helper thaws the pod', async () => !(await isFrozen()));
    t.match(await freezer.whileFrozen([pod], 1, outlast), { hasHeld: false });
    await ask({ operation: 'removeCgroup', path: '/kubepods' });
    await t.rejects(new PodFreezer(`${socket}x`, () => 0).whileFrozen([pod], 60, isFrozen), /ENOENT/);
  },
);

t.test('ip changes the network, and cannot start other programs', { skip: cannotCreate }, async (t) => {
  const { ask, shell } = await startHelper(t);
  await ask({
    operation: 'ip',
    input: '# a comment\n\n  link add test0 type veth peer test1\naddress add 10.42.1.1/32 dev lo',
  });
  t.match(await shell('ip address show dev lo; ip link'), /10\.42\.1\.1\/32.*test0/s);
  await t.rejects(ask({ operation: 'ip', input: 'link set lo up\nlink delete missing0\n' }), {
    code: 'EIO',
    message: /^ip failed with exit code 1: .*missing0.*:2$/s,
  });
  for (const input of ['netns exec a sh', 'link set lo up\nvrf exec a sh', 'addr add']) {
    await t.rejects(ask({ operation: 'ip', input }), {
      code: 'EINVAL',
      message: /line [12] .* Use address, link/,
    });
  }
  await t.rejects(ask({ operation: 'ip', input: 'link \\\n show' }), {
    code: 'EINVAL',
    message: /backslash/,
  });
});

const cannotRunNft = !existsSync('/usr/sbin/nft') && 'nft is not installed';

t.test(
  'nft loads rules, and reports the errors of the program',
  { skip: cannotCreate || cannotRunNft },
  async (t) => {
    const { ask, shell } = await startHelper(t);
    const addresses = Array.from({ length: 20_000 }, (_, index) => `10.42.${index >> 8}.${index & 255}`);
    const set = `set a { type ipv4_addr; elements = { ${addresses.join(', ')} }; }`;
    await ask({ operation: 'nft', input: `table ip test {\n  ${set}\n}\n` });
    t.match(await shell('nft list tables'), /table ip test/);
    await t.rejects(ask({ operation: 'nft', input: 'table ip {' }), { code: 'EIO', message: /syntax error/ });
  },
);

t.test(
  'bad requests get clear answers, and the connection stays usable',
  { skip: cannotCreate },
  async (t) => {
    const { pods, socket, ask } = await startHelper(t);
    await t.rejects(ask({ operation: 'nft', input: 'x'.repeat(33 << 20) }), {
      code: 'EMSGSIZE',
      message: /32 MiB/,
    });
    const path = `${pods}/a`;
    const cases: readonly (readonly [string, RegExp])[] = [
      ['{"operation":', /not valid JSON/],
      [JSON.stringify(Array(4096).fill(0)), /more than 4096 values/],
      ['['.repeat(4000), /not valid JSON/],
      [JSON.stringify({ operation: '\\",['.repeat(4096) }), /no operation/],
      [JSON.stringify({ operation: 'setOwner', path, user: 1.5 }), /"user" must be a number/],
      ['[]', /name of an "operation"/],
      ['{"operation":"reboot"}', /no operation "reboot"/],
      [JSON.stringify({ operation: 'remove' }), /remove: "path" must be an absolute path/],
      [JSON.stringify({ operation: 'remove', path, force: true }), /remove has no field "force"/],
      [JSON.stringify({ operation: 'makeDirectory', path, mode: '755' }), /"mode" must be a number/],
      [JSON.stringify({ operation: 'setOwner', path, user: -1 }), /"user" must be a number/],
      [JSON.stringify({ operation: 'nft', input: 'a\0b' }), /not valid JSON/],
      [JSON.stringify({ operation: 'forgetAddress', address: 'a' }), /"address" must be an IP/],
      [
        JSON.stringify({ operation: 'forgetStaleConnections', input: '10.1.1.1 53\n10.1.1.1 70000' }),
        /line 2 of/,
      ],
      [JSON.stringify({ operation: 'nft', input: `include "${path}"` }), /cannot include files/],
      [JSON.stringify({ operation: 'nft', input: `# "\n;include"${path}"` }), /cannot include files/],
    ];
    const connection = connect(socket);
    connection.end(`${cases.map(([line]) => line).join('\n')}\n{"operation":"remove","path":"${path}"}\n`);
    const answers = (await text(connection)).trim().split('\n');
    t.equal(answers.length, cases.length + 1);
    for (const [index, [, message]] of cases.entries()) {
      t.match(JSON.parse(answers[index] ?? ''), { ok: false, error: 'EINVAL', message });
    }
    t.equal(answers.at(-1), '{"ok":true}');
  },
);

t.test(
  'helper prints its usage if its options are wrong, and reports a missing socket',
  { skip: cannotCreate },
  async (t) => {
    await using machine = await Namespaces.create();
    const helper = path.join(programs, 'helper');
    t.match(await machine.run([helper]), { status: 2, stderr: /usage: helper --directory/ });
    t.match(await machine.run([helper, '--directory', '/run']), {
      status: 1,
      stderr: /systemd passed no socket/,
    });
  },
);

const activate = '/usr/bin/systemd-socket-activate';
const cannotActivate = !existsSync(activate) && `${activate} is not installed`;

t.test(
  'helper serves the socket that systemd passes',
  { skip: cannotCreate || cannotActivate },
  async (t) => {
    const base = mkdtempSync(path.join(tmpdir(), 'helper-'));
    const socket = path.join(base, 'socket');
    await using machine = await Namespaces.create();
    const program = [path.join(programs, 'helper'), '--directory', base];
    const helper = machine.start([activate, `--listen=${socket}`, ...program]);
    await until('the socket exists', () => existsSync(socket), 10);
    await askHelper({ operation: 'makeDirectory', path: `${base}/a`, mode: 0o755 }, socket);
    t.ok(existsSync(`${base}/a`));
    const ended = once(helper, 'exit');
    helper.kill();
    await ended;
    rmSync(base, { recursive: true });
  },
);

t.test(
  'operations for replicated volumes refuse other programs and devices',
  { skip: cannotCreate },
  async (t) => {
    const { ask, pods } = await startHelper(t);
    await ask({ operation: 'makeDirectory', path: `${pods}/plain`, mode: 0o755 });
    await t.rejects(ask({ operation: 'drbd', input: 'true' }), /must begin with drbdsetup/);
    await t.rejects(
      ask({ operation: 'drbd', input: `drbdmeta - v08 ${pods}/disk` }),
      /only the loop devices/,
    );
    await t.rejects(ask({ operation: 'detachFile', loop: 2000 }), /from 1000 to 1999/);
    await t.rejects(
      ask({ operation: 'growFileSystem', path: `${pods}/plain`, sizeBytes: 1 }),
      /not a replicated volume/,
    );
  },
);

t.test('relay joins two sockets, and keeps the server for a while', { skip: cannotCreate }, async (t) => {
  const { pods, socket } = await startHelper(t);
  const request = { operation: 'relay', path: path.join(pods, 'server'), lingerSeconds: 2 } as const;
  await t.rejects(relayThroughHelper(request, socket, 10_000), { code: 'ENOENT' });
  const server = createServer((peer) => peer.write('hello')).listen(request.path);
  t.teardown(() => server.close());
  await once(server, 'listening');
  chmodSync(request.path, 0);
  await t.rejects(relayThroughHelper(request, socket, 10_000), { code: 'EACCES' }, 'it lends no rights');
  chmodSync(request.path, 0o600);

  const [[peer], client] = await Promise.all([
    once(server, 'connection'),
    relayThroughHelper(request, socket, 10_000),
  ]);
  const received = text(peer);
  client.write('request');
  t.equal(String(await once(client, 'data')), 'hello');
  const diedMilliseconds = performance.now();
  client.destroy();
  peer.write('an answer that nobody reads');
  t.equal(await received, 'request');
  t.ok(performance.now() - diedMilliseconds > 1_500, 'the server is closed only after lingerSeconds');
});

t.test('checkRoot finds each block whose loss would cost all files', { skip: cannotCreate }, async (t) => {
  const { ask, pods, shell } = await startHelper(t);
  const check = () => ask({ operation: 'checkRoot', path: `${pods}/disk` });
  const make = 'rm -f disk; /usr/sbin/mke2fs -q -t ext4 -b 4096 disk 32M';
  await shell(make);
  await t.resolves(check());
  for (const damage of ['zap_block 0', 'zap_block 1', 'clri <2>', 'zap_block -f / 0']) {
    await shell(`${make}; /usr/sbin/debugfs -w -R '${damage}' disk 2>&1`);
    await t.rejects(check(), { code: 'EUCLEAN' }, damage);
  }
});
