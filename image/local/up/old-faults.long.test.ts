/** Puts faults of version 0.3.0 back into a copy of the sources. `operator-steps` must find each of them. */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import t from 'tap';
import { copyWithFault } from '../../base/testing/faulty-copy.ts';
import { withNodes } from './testing/up-cluster.ts';

const faults = [
  {
    name: 'deleting a Retain volume gives up its files',
    steps: 'write,deleteClaim,deleteRetained',
    edits: [
      ['kubernetes/node/volumes/keep-local-volumes.ts', 'return releaseLabel(path)', 'releaseLabel(path)'],
    ],
  },
  {
    name: 'pruning deletes PVCs through their owners',
    steps: 'write,changeManifests',
    edits: [['components/manifests/apply/spare-data.ts', 'if (mayGo ||', 'if (!mayGo ||']],
  },
  {
    name: 'after recover, machines return under new names and without their volumes',
    steps: 'write,recover',
    edits: [
      ['agent/damaged-data.ts', 'writeFileDurably(formerNameFile(dataDirectory), name)', 'void name'],
      ['components/volumes/disks/follow-entries.ts', 'await take(node, entry, step)', ''],
    ],
  },
] as const;

const timeout = 1_200_000;
t.setTimeout(faults.length * timeout);

for (const { name, steps, edits } of faults)
  t.test(name, { ...withNodes, timeout }, async (t) => {
    const copy = copyWithFault(t, edits);
    const env = { ...process.env, TRIVET_ONLY: steps, TRIVET_STEPS: '10' };
    const { stdout } = spawnSync(process.execPath, ['image/local/up/operator-steps.long.test.ts'], {
      cwd: copy,
      env,
      encoding: 'utf8',
    });
    const [finding] = /step \d+.*Broken promise.*/.exec(stdout) ?? [];
    t.ok(finding, finding ?? stdout);
    const [, kept] = /The logs are in (\S+trivet-up-\w+)\/logs/.exec(stdout) ?? [];
    if (finding && kept) rmSync(kept, { recursive: true });
  });
