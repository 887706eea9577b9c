import { chmodSync } from 'node:fs';
import t from 'tap';
import { architectureOf } from '../../../base/architecture.ts';
import { readTextAt } from '../read-tree.ts';
import { elfFor, openImages, recipeFor } from '../testing/own-images.ts';

const fileOf = (path: string, content: string | Buffer, mode = '0755') => ({
  path,
  base64: Buffer.from(content).toString('base64'),
  mode,
});
const imageOf = (fields: object): string =>
  `images: ${JSON.stringify([{ name: 'a', debian: ['none'], command: ['/opt/run'], ...fields }])}`;
const [native, foreign] = [elfFor('x86_64'), elfFor('arm64')];
const run = (content: string | Buffer, mode?: string) => fileOf('/opt/run', content, mode);
const env = fileOf('/usr/bin/env', native);

await t.test('a command that cannot start stops a new recipe, and warns a released one', async (t) => {
  const { make } = await openImages(t);
  const shell = { command: ['sh', '-c', 'A=1 exec web -f'], files: [fileOf('/bin/sh', native)] };
  for (const [fields, message] of [
    [{}, /the command \/opt\/run is not in the image/],
    [{ files: [run(native, '0644')] }, /is not executable: set mode: "0755"/],
    [{ files: [run('echo')] }, /neither a Linux program nor a script/],
    [{ files: [run('#!/bin/sh\n')] }, /\/bin\/sh, which the #! line of \/opt\/run names, is not .* add dash/],
    [{ files: [run('#!/usr/bin/env node\n')] }, /\/usr\/bin\/env, .* add coreutils/],
    [{ files: [run('#!/usr/bin/env -S node -a\n'), env] }, /node, which .* add nodejs/],
    [{ files: [run('#!/bin/sh\r\n')] }, /carriage return/],
    [{ files: [run('#!/opt/run\n')] }, /leads to no program/],
    [{ files: [run(elfFor('x86_64', '/lib/ld-musl-x86_64.so.1'))] }, /needs the loader .* add musl/],
    [{ files: [run(foreign)] }, /\/opt\/run.* arm64|\/opt\/run \(arm64\)/],
    [shell, /the command web is not in the image/],
  ] as const) {
    await t.rejects(make(imageOf(fields)), { code: 'recipe', message });
  }
});

await t.test('a command is found through PATH, links, env and the working directory', async (t) => {
  const { make } = await openImages(t);
  const loaded = [
    fileOf('/usr/bin/node', elfFor('x86_64', '/lib64/ld.so')),
    fileOf('/usr/lib64/ld.so', native),
  ];
  for (const fields of [
    { files: [run('#! /bin/env node\n'), env, ...loaded] },
    { command: ['./run'], workingDirectory: '/opt', files: [run(native)] },
    { command: ['run'], environment: { PATH: '/none:/opt' }, files: [run(native)] },
    { command: ['/bin/sh', '-c', 'cd /opt && ./run'], files: [fileOf('/bin/sh', native)] },
  ])
    t.strictSame((await make(`strict: true\n${imageOf(fields)}`)).warnings, []);
});

await t.test('the check without downloads, and local nodes, follow the recipe’s architecture', async (t) => {
  const { make, check } = await openImages(t);
  const start = recipeFor('arm64');
  for (const step of [check, make])
    await t.rejects(step(start + imageOf({ files: [run(native)] })), {
      message: /line 5: images\[0\]: .* is a program for x86_64, but the recipe is for arm64/,
    });
  await t.rejects(check(start + imageOf({ files: [run(foreign, '0644')] })), { message: /not executable/ });
  t.strictSame((await check(start + imageOf({}))).warnings, [], 'a package may have the command');
  const right = start + imageOf({ files: [run(elfFor('arm64', '/lib/ld.so'))] });
  t.match((await make(right)).warnings, { length: 1, 0: /local nodes are x86_64, so these files need/ });
  await t.rejects(make(right, { architecture: architectureOf('arm64') }), { message: /needs the loader/ });
});

await t.test('addons for another platform are named, unless the right one is beside them', async (t) => {
  const { check, write, at } = await openImages(t);
  write({
    'app/node_modules/@a/b-linux-arm64-gnu/b.linux-arm64-gnu.node': foreign,
    'app/node_modules/@a/b-linux-x64-gnu/b.linux-x64-gnu.node': native,
    'app/node_modules/many/prebuilds/linux-arm64/a.armv8.node': foreign,
    'app/node_modules/many/prebuilds/linux-x64/a.node': native,
    'app/tool-aarch64': foreign,
    'app/tool-x86_64': native,
    'app/setup.exe': `MZ${'\0'.repeat(99)}`,
  });
  chmodSync(at('app/setup.exe'), 0o755);
  const recipe = imageOf({ folders: [{ path: '/app', source: 'app' }] });
  t.strictSame((await check(recipe)).warnings, []);
  write({
    'app/node_modules/mac/a.node': Buffer.from(`\xcf\xfa\xed\xfe${'\0'.repeat(99)}`, 'latin1'),
    'app/node_modules/one/a.node': foreign,
  });
  const message = /mac\/a\.node \(macOS\), \/app\/node_modules\/one\/a\.node \(arm64\): use "node"/;
  t.match((await check(recipe)).warnings, [message]);
  await t.rejects(check(`strict: true\n${recipe}`), { message });
});

await t.test('a user gets an account in the image', async (t) => {
  const { make } = await openImages(t);
  const recipe = imageOf({ user: '999:998', files: [run(native)] });
  const { root, warnings } = await make(recipe);
  t.match(await readTextAt(root, '/etc/passwd'), ':999:998:');
  t.strictSame(warnings, []);
});
