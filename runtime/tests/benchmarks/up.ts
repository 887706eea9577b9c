/**
 * `npm run bench -- up [ROUNDS]`: changes the tutorial's page, runs `trivet up` again, and measures the time
 * until a visitor gets the new page. Needs root.
 */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { checkout } from '../../../image/base/checkout.ts';
import type { UpReport } from '../../../image/cli/up.ts';
import { Command } from '../../testing/command.ts';
import { requestPage } from '../../testing/page-load.ts';
import { commandSeconds } from './commands/trial.ts';

const limitMilliseconds = 180_000;
const rounds = Number(process.argv[2] ?? 3);

const recipeOf = ({ page, tag, setting }: Readonly<Record<string, number>>): string => `
extends: cloud-x86_64
name: kitchen
node: { labels: { example.com/setting: "${setting}" } }
images:
  - name: menu
    reference: trivet.local/menu:${tag}
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    files: [{ path: /var/www/index.html, content: "${page}" }]
manifests:
  - content: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: { name: menu }
      spec:
        selector: { matchLabels: { app: menu } }
        template:
          metadata: { labels: { app: menu } }
          spec:
            containers:
              - { name: menu, image: "trivet.local/menu:${tag}", readinessProbe: { httpGet: { port: 8080 } } }
      ---
      apiVersion: v1
      kind: Service
      metadata: { name: menu }
      spec: { type: NodePort, selector: { app: menu }, ports: [{ port: 8080, nodePort: 30080 }] }
`;

using directory = mkdtempDisposableSync(path.join(tmpdir(), 'trivet-bench-'));
const { SUDO_UID: _, ...inherited } = process.env;
const env = { ...inherited, XDG_STATE_HOME: directory.path, KUBECONFIG: path.join(directory.path, 'config') };
const trivet = new Command('trivet', [path.join(checkout, 'image/launch/trivet.sh')], { env });
// The numbers are new in each run, so that no round finds its result in the cache.
const version = { page: Date.now(), tag: Date.now(), setting: 0 };

async function up(...words: string[]): Promise<UpReport> {
  const recipe = path.join(directory.path, 'kitchen.yaml');
  writeFileSync(recipe, recipeOf(version));
  return JSON.parse(await trivet.output(['up', recipe, '--json', ...words])) as UpReport;
}

async function secondsUntilPage(port: number): Promise<number> {
  const startedAt = performance.now();
  while ((await requestPage({ port }, 300)) !== String(version.page)) {
    if (performance.now() - startedAt > limitMilliseconds) throw new Error('the new page does not appear');
    await pause(100);
  }
  return (performance.now() - startedAt) / 1000;
}

try {
  const { port } = (await up('--offline', '--publish', '0:30080')).ports[0]!;
  await secondsUntilPage(port);
  for (const changed of [['page'], ['page', 'tag'], ['page', 'setting']] as const)
    for (let round = 0; round < rounds; round += 1) {
      for (const part of changed) version[part] += 1;
      const before = commandSeconds();
      const [served, { seconds }] = await Promise.all([secondsUntilPage(port), up()]);
      const used = (commandSeconds() - before).toFixed(1);
      process.stdout.write(
        `new ${changed.join(' and ')}: served after ${served.toFixed(1)} s; the command took ${seconds} s, and ${used} s of CPU time\n`,
      );
    }
} finally {
  await trivet.output(['down', '--all']);
}
