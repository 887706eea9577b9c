/** Tests the helper's copies and fingerprints with real files. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import t, { type Test } from 'tap';
import { askHelper } from '../../../runtime/base/helper.ts';
import { cannotChangeOwners } from './testing/namespaces.ts';
import { startHelper } from './testing/start-helper.ts';

t.setTimeout(300_000);
const options = { skip: cannotChangeOwners, timeout: 120_000 };
const mebibyte = 2 ** 20;
/** The helper trusts the times of a file only after this long. */
const settledMilliseconds = 2_100;

const listing = `python3 -c '
import hashlib, os, stat
names = {}
for path in sorted(["."] + [os.path.join(d, n) for d, a, b in os.walk(".") for n in a + b]):
  s = os.lstat(path)
  data = open(path, "rb").read() if stat.S_ISREG(s.st_mode) else os.readlink(path).encode() if stat.S_ISLNK(s.st_mode) else b""
  marks = sorted((n, os.getxattr(path, n, follow_symlinks=False)) for n in os.listxattr(path, follow_symlinks=False))
  print(ascii(path), oct(s.st_mode), s.st_uid, s.st_gid, s.st_mtime_ns, ascii(names.setdefault(s.st_ino, path)), hashlib.md5(data).hexdigest(), marks)
'`;

async function stage(t: Test, script: string) {
  const helper = await startHelper(t);
  const { pods, ask, shell } = helper;
  const [source, target] = [`${pods}/a`, `${pods}/b`];
  for (const directory of [source, target]) mkdirSync(directory);
  const change = async (commands: string) => t.equal(await shell(`set -e; cd a; ${commands}`), '', 'changed');
  await change(script);
  const request = { operation: 'copyTree', source, target, index: `${pods}/index` } as const;
  return {
    ...helper,
    request,
    change,
    copy: async (more: { isLast?: boolean; spareBytes?: number } = {}) =>
      (await ask({ ...request, ...more })).bytes,
    usedBytes: async (path: string) => (await ask({ operation: 'measure', path })).bytes ?? 0,
    fingerprint: async (seconds = 10) =>
      (await ask({ operation: 'fingerprint', path: source, seconds })).text,
    checkEqual: async (text: string) => {
      const wanted = await shell(`cd a; ${listing}`);
      t.match(wanted, /^'\.' 0o4/);
      t.equal(await shell(`cd b; ${listing}`), wanted, text);
    },
  };
}

/** Maps the file, and returns a function that adds one to its first byte. */
async function mapFile(t: Test, file: string): Promise<() => Promise<unknown>> {
  const script = `
import mmap, sys
file = open(sys.argv[1], "r+b")
memory = mmap.mmap(file.fileno(), 0)
for line in sys.stdin:
  memory[0] += 1
  print(flush=True)`;
  const child = spawn('python3', ['-c', script, file]);
  t.teardown(() => void child.kill());
  return () => {
    child.stdin.write('\n');
    return once(child.stdout, 'data');
  };
}

t.test('copyTree keeps owners, modes, times, links and attributes, in each pass', options, async (t) => {
  const { copy, change, checkEqual, shell } = await stage(
    t,
    `mkdir -p d/e gone/deep turns; echo one >d/file; echo x >gone/deep/x; echo two >two; : >empty; echo 3 >three
    ln d/file link1; ln d/file link2; ln -s /etc/passwd out; ln -s ../.. up; mkfifo pipe; echo y >"$(printf '\\377 \\nz')"
    chown -h 12:34 two out d .; chmod 6755 two; chmod 1770 d; chmod 0 empty; touch -h -d '2001-02-03 04:05:06.789' out d/e
    python3 -c 'import os
os.setxattr("two", "user.a", b"1"); os.setxattr("d", "user.b", b"")
os.setxattr("two", "security.capability", bytes([1, 0, 0, 2, 0, 4]) + bytes(14))'`,
  );
  await setTimeout(settledMilliseconds);
  await copy();
  await checkEqual('the first pass');
  await change(
    `rm -r gone turns link1 out pipe; echo new >link1; echo file >turns; mkdir pipe; ln -s elsewhere out
    rm three; ln two three; chown 5:6 empty; cp -p link2 own; mv own link2; echo more >>d/file
    python3 -c 'import os; os.removexattr("two", "user.a")'`,
  );
  await copy({ isLast: true });
  await checkEqual('the last pass');
  t.equal(await shell('cat b/link2'), 'one');
});

t.test('copyTree keeps small holes, and makes new ones', options, async (t) => {
  const { copy, change, usedBytes, request, shell } = await stage(
    t,
    `python3 -c 'import os
file = os.open("sparse", os.O_WRONLY | os.O_CREAT)
for page in range(1024): os.pwrite(file, b"x" * 4096, page * 256 * 1024)
os.ftruncate(file, 2 ** 28)'; truncate -s 1T huge`,
  );
  t.equal(await copy(), 4 * mebibyte);
  t.ok((await usedBytes(request.target)) < 5 * mebibyte);
  await change('fallocate --punch-hole --length 128M sparse');
  t.equal(await copy({ isLast: true }), 0);
  t.ok((await usedBytes(request.target)) < 3 * mebibyte);
  t.equal(await shell('cmp a/sparse b/sparse; stat -c %s b/huge'), String(2 ** 40));
});

t.test('the last pass writes only changed blocks, and skips unchanged files', options, async (t) => {
  const { copy, change, shell } = await stage(t, 'head -c 8M /dev/urandom >db; echo same >other');
  await setTimeout(settledMilliseconds);
  await copy();
  await change('printf changed | dd of=db bs=1 seek=5000000 conv=notrunc status=none');
  // Only a pass that reads this file again would repair it.
  await shell('echo SAME >b/other; touch -r a/other b/other');
  t.equal(await copy({ isLast: true }), 4096);
  t.equal(await shell('cmp a/db b/db; cat b/other'), 'SAME');
});

t.test('the last pass finds changes that sizes and modification times hide', options, async (t) => {
  const { copy, change, checkEqual, request } = await stage(
    t,
    'mkdir x y; echo 1 >x/f; echo 2 >y/f; echo 3 >reset; echo 4 >mapped; touch -d 2020-01-01 x/f y/f reset',
  );
  const write = await mapFile(t, `${request.source}/mapped`);
  await write();
  await setTimeout(settledMilliseconds);
  await copy();
  await write();
  await change('mv x z; mv y x; mv z y; echo 5 >reset; touch -d 2020-01-01 reset');
  await copy({ isLast: true });
  await checkEqual('all are copied');
  t.equal(readFileSync(`${request.target}/mapped`, 'utf8'), '6\n');
});

t.test('copyTree stops before the spare room, and when its client leaves', options, async (t) => {
  const { request, ask, shell, socket, pods } = await stage(t, 'head -c 32M /dev/urandom >large');
  await shell('mkdir disk; mount -t tmpfs -o size=40m tmpfs disk; mkdir disk/b');
  const guarded = { ...request, target: `${pods}/disk/b`, spareBytes: 16 * mebibyte };
  await t.rejects(ask(guarded), { code: 'ENOSPC', message: /large" cannot be copied/ });
  t.equal(Number(await shell('echo $(($(stat -f -c "%a * %S" disk)))')), 16 * mebibyte);
  // The lock holds the pass back until its client has left.
  await shell('(flock b sleep 1 >/dev/null 2>&1 &); while flock -n b true; do :; done');
  await t.rejects(askHelper(request, socket, AbortSignal.timeout(200)));
  t.equal(await shell('sleep 1.5; flock b ls b'), '');
  await t.rejects(ask({ ...request, target: `${request.source}/inner` }), { code: 'EINVAL' });
});

t.test('fingerprint changes with each write, and not with what a reader leaves', options, async (t) => {
  const { fingerprint, change, request } = await stage(t, 'mkdir d; echo 1 >d/db; ln -s a link');
  let last = await fingerprint();
  await change('echo x >d/db-shm; : >d/db-wal; : >d/db-journal; mkfifo pipe; chown -R 7:7 .; : >t; rm t');
  t.equal(await fingerprint(), last);
  const write = await mapFile(t, `${request.source}/d/db`);
  const commands = [
    'echo 2 1<>d/db',
    'echo x >d/db-wal',
    'mv d e',
    'mv e/db .',
    'ln -sf b link',
    'mkdir new',
  ];
  for (const step of [write, write, write, ...commands.map((one) => () => change(one))]) {
    await step();
    const next = await fingerprint();
    t.not(next, last);
    last = next;
  }
  await t.rejects(fingerprint(0), { code: 'ETIMEDOUT' });
});
