import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, cpSync, existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkout } from '../base/checkout.ts';
import { listLockedPackages } from '../builder/binary/locked-checkout.ts';
import { lockFile } from '../builder/binary/locked-package.ts';

t.test('no required npm package is limited to one system', async (t) => {
  const { packages } = JSON.parse(readFileSync(path.join(checkout, 'package-lock.json'), 'utf8'));
  const limited = Object.entries<Record<string, unknown>>(packages).filter(
    ([, { os, cpu, optional }]) => (os || cpu) && !optional,
  );
  t.strictSame(limited, []);
});

t.test('an installation does not depend on the lock files that npm drops', async (t) => {
  t.notOk(existsSync(path.join(checkout, 'npm-shrinkwrap.json')), 'npm 12 ignores it in a clone');
  const installed = t.testdir();
  cpSync(path.join(checkout, lockFile), path.join(installed, lockFile));
  t.match(lockFile, /^image\//);
  t.ok((await listLockedPackages(installed)).some(({ name }) => name === '@noble/curves'));
  await t.rejects(listLockedPackages(`${installed}/image`), { message: /install Trivet again/ });
});

t.test('the launcher passes on arguments, signals and the exit code, with and without execve', async (t) => {
  const ownNode = `node-linux-${process.arch}`;
  const cwd = t.testdir({
    'trivet.mjs': readFileSync(path.join(import.meta.dirname, 'trivet.mjs')),
    node_modules: {
      [ownNode]: {
        bin: {
          node: `#!/bin/sh\ntrap 'exit 7' TERM INT; echo "$2"; for n in $(seq 600); do sleep 0.1; done`,
        },
      },
    },
  });
  chmodSync(path.join(cwd, 'node_modules', ownNode, 'bin/node'), 0o755);
  for (const before of ['', 'delete process.execve'])
    for (const signal of ['SIGTERM', 'SIGINT'] as const) {
      const words = ['--import', `data:text/javascript,${before}`, 'trivet.mjs', 'two words'];
      const child = spawn(process.execPath, words, { cwd, detached: true });
      t.equal(String(await once(child.stdout, 'data')), 'two words\n');
      child.kill(signal);
      t.strictSame(await once(child, 'exit'), [7, null]);
    }
});
