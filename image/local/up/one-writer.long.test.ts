/** A Compose service appends rows to a file, through a restart, and a migration with a power cut. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { until } from '../../../runtime/testing/until.ts';
import { withNodes } from './testing/up-cluster.ts';
import { openWorkstation } from './testing/workstation.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

const compose = `
services:
  migrate:
    image: trivet.local/till:1
    command: [/migrate]
    volumes: ["books:/b"]
  till:
    image: trivet.local/till:1
    command: [/till]
    restart: always
    stop_grace_period: 2s
    volumes: ["books:/b"]
    depends_on: { migrate: { condition: service_completed_successfully } }
volumes: { books: {} }
`;

/** The first attempt of the second migration lasts until the power cut. */
const recipeOf = (version: number): string => `
extends: cloud-x86_64
name: shop
compose: compose.yaml
release: { stableSeconds: 5 }
images:
  - name: till
    debian: [busybox-static]
    command: [/usr/bin/busybox, sh]
    files:
      - { path: /till, content: "while :; do echo till-${version} >>/b/rows; sleep 0.2; done" }
      - path: /migrate
        content: |
          echo begin-${version} >>/b/rows
          [ ${version} = 1 -o -e /b/tried ] || { touch /b/tried; sync; echo waiting; sleep 999; }
          sleep 2; echo end-${version} >>/b/rows
manifests:
  - content: |
      apiVersion: batch/v1
      kind: CronJob
      metadata: { name: nightly }
      spec:
        schedule: "0 3 29 2 *"
        jobTemplate:
          spec:
            template:
              spec: { restartPolicy: Never, containers: [{ name: a, image: "trivet.local/till:1" }] }
`;

/** It has the default strategy, the plain tag, and writes until it is killed. */
const byHand = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: notes }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: notes }
spec:
  selector: { matchLabels: { app: notes } }
  template:
    metadata: { labels: { app: notes } }
    spec:
      terminationGracePeriodSeconds: 2
      volumes: [{ name: b, persistentVolumeClaim: { claimName: notes } }]
      containers:
        - name: a
          image: trivet.local/till:1
          args: [-c, "while :; do hostname >>/b/rows; sleep 0.1; done"]
          volumeMounts: [{ name: b, mountPath: /b }]
`;

t.test('a claim has one writer', { ...withNodes, timeout }, async (t) => {
  const folder = t.testdir({ 'compose.yaml': compose, 'notes.yaml': byHand });
  const recipe = path.join(folder, 'shop.yaml');
  const { up, trivet, kubectl } = openWorkstation(t);
  const run = (line: string) => kubectl(line.split(' '));
  const eventually = <Result>(what: string, look: () => Promise<Result>) => until(what, look, 240, /./);
  const turnsOf = async (name: string) =>
    (await run(`exec deployment/${name} -- busybox uniq /b/rows`)).trim().split('\n');
  writeFileSync(recipe, recipeOf(1));
  await up(recipe, '--offline', '--timeout=600');

  await run(`apply -f ${folder}/notes.yaml`);
  await run('rollout status deployment/notes');
  await run('rollout restart deployment/notes');
  await run('rollout status deployment/notes');
  const turns = await eventually('the second pod writes', async () => {
    const found = await turnsOf('notes');
    return found.length > 1 && found;
  });
  t.equal(turns.length, 2, 'the two pods of a restart never write at once');
  await run('delete deployment notes --wait=false');

  writeFileSync(recipe, recipeOf(2));
  // The command waits for the application, which the hanging migration keeps stopped.
  await trivet('up', recipe, '--timeout=20');
  await eventually('the migration runs', async () => /waiting/.test(await run('logs job/migrate')));
  t.equal(await run('get pods -o name -l app.kubernetes.io/name=till'), '', 'the till has no pod meanwhile');
  for (const state of ['off', 'on']) t.has(await trivet('machines', state, 'node-1'), { code: 0 });
  const rows = await eventually('version 2 writes', async () => {
    const found = await turnsOf('till');
    return found.includes('till-2') && found;
  });
  t.strictSame(rows, ['begin-1', 'end-1', 'till-1', 'begin-2', 'end-2', 'till-2']);
  t.match(await run('get cronjob nightly -o jsonpath={..image}'), /^trivet.local\/till:1-\w{12}$/);
});
