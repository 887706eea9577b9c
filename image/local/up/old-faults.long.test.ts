/** Puts faults of version 0.3.0 back into a copy of the sources. `operator-steps` must find each of them. */
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkout } from '../../base/checkout.ts';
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
    name: 'pruning deletes claims through their owners',
    steps: 'write,changeManifests',
    edits: [['components/manifests/spare-data.ts', 'if (mayGo ||', 'if (!mayGo ||']],
  },
  {
    name: 'after recover, machines return under new names and without their volumes',
    steps: 'write,recover',
    edits: [
      ['agent/damaged-data.ts', 'writeFileDurably(formerNameFile(dataDirectory), name)', 'void name'],
      ['components/volumes/disks/follow-entries.ts', 'await take(node, entry, step)', ''],
    ],
  },
];

const timeout = 1_200_000;
t.setTimeout(faults.length * timeout);

for (const { name, steps, edits } of faults)
  t.test(name, { ...withNodes, timeout }, async (t) => {
    const copy = mkdtempSync(path.join(checkout, 'out/fault-'));
    t.teardown(() => rmSync(copy, { recursive: true }));
    execFileSync('cp', ['-al', 'node_modules', copy], { cwd: checkout });
    const sources = [
      'runtime',
      'image',
      'recipes',
      'package.json',
      'package-lock.json',
      'tsconfig.json',
      'LICENSE',
    ];
    execFileSync('cp', ['-a', ...sources, copy], { cwd: checkout });
    mkdirSync(path.join(copy, 'out'));
    symlinkSync(path.join(checkout, 'out/reference-tools'), path.join(copy, 'out/reference-tools'));
    for (const [below = '', right = '', wrong = ''] of edits) {
      const file = path.join(copy, 'runtime', below);
      const text = readFileSync(file, 'utf8');
      t.ok(text.includes(right), `${below} has the correction`);
      writeFileSync(file, text.replace(right, wrong));
    }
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
