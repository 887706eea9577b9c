/** Builds an image with two drivers from outside the kernel, and builds it again without its keys. */
import { cpSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { builderCommand } from '../../../../runtime/testing/commands.ts';
import { openCache } from '../../../base/cache/cache.ts';
import type { BuildReport } from '../../report.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

const recipe = `extends: cloud-x86_64
name: edge
kernel: { flavour: rt, drivers: [v4l2loopback-dkms, { source: drivers/greeting }] }
`;

await t.test(
  'a second build compiles the drivers again, and gives the same bytes',
  { timeout },
  async (t) => {
    const directory = t.testdir();
    const at = (...names: string[]): string => path.join(directory, ...names);
    const sources = path.join(import.meta.dirname, 'testing/greeting');
    cpSync(sources, at('drivers/greeting'), { recursive: true });
    writeFileSync(at('edge.yaml'), recipe);
    await builderCommand.output(['keys', 'create', '--dir', at('keys')]);
    const words = ['build', at('edge.yaml'), '--out', at('out'), '--keys', at('keys'), '--quick', '--json'];
    const { files } = JSON.parse(await builderCommand.output(words)) as BuildReport;
    cpSync(at('keys/image.pub'), at('image.pub'));
    rmSync(at('keys'), { recursive: true });

    const cache = openCache().directory;
    mkdirSync(at('cache/trivet'), { recursive: true });
    for (const stage of readdirSync(cache))
      if (!['drivers', 'modules', 'base', 'building'].includes(stage))
        symlinkSync(path.join(cache, stage), at('cache/trivet', stage));
    cpSync(sources, at('out/greeting'), { recursive: true });
    const { out } = await builderCommand
      .with({ env: { ...process.env, XDG_CACHE_HOME: at('cache') } })
      .run(['verify', at('out', files.raw), '--rebuild', '--public-key', at('image.pub'), '--json']);
    const last = JSON.parse(out).checks.at(-1);
    t.has(last, { name: 'rebuild', ok: true }, last.detail);
    t.equal(readdirSync(at('cache/trivet/drivers')).filter((name) => !name.startsWith('.')).length, 2);
  },
);
