/** Builds the examples for NVIDIA's GPUs and Intel's NPU, and checks the files of their images. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { nvidiaMounts } from '../../../../runtime/kubernetes/node/devices/named/nvidia-mounts.ts';
import { builderCommand } from '../../../../runtime/testing/commands.ts';
import { checkout } from '../../../base/checkout.ts';
import type { BuildReport } from '../../report.ts';
import type { FileRecord } from '../../sbom/provenance.ts';

const timeout = 3_600_000;
t.setTimeout(timeout);

/** Returns the paths of the files in the root file system. */
async function build(t: Test, name: string): Promise<readonly string[]> {
  const [recipe, out] = [path.join(checkout, 'recipes/examples', name, `${name}.yaml`), t.testdir()];
  const built = await builderCommand.run([
    'build',
    recipe,
    '--out',
    out,
    '--development',
    '--quick',
    '--json',
  ]);
  t.equal(built.code, 0, built.err);
  t.strictSame(built.err.match(/^warning: (?!signed with the development|.*no port).*/gim), null);
  const { files } = JSON.parse(built.out) as BuildReport;
  const records = JSON.parse(readFileSync(path.join(out, files.files), 'utf8')) as readonly FileRecord[];
  return records.map((record) => record.path);
}

await t.test('the image for Intel’s NPU has the driver and its firmware', { timeout }, async (t) => {
  const files = (await build(t, 'intel-npu')).join('\n');
  t.match(files, /\/intel_vpu\.ko$/m);
  t.match(files, /\/firmware\/intel\/vpu\/vpu_37xx_v[\d.]+\.bin$/m);
});

await t.test('the image for NVIDIA has the modules, and the files that pods get', { timeout }, async (t) => {
  const files = await build(t, 'nvidia-gpu');
  for (const pattern of [/\/updates\/nvidia\.ko$/m, /\/updates\/nvidia_uvm\.ko$/m, /\/gsp_ga10x\.bin$/m])
    t.match(files.join('\n'), pattern);
  t.strictSame(
    files.filter((file) => file.startsWith('/usr/src/')),
    [],
  );
  const mounted = nvidiaMounts((file) => files.includes(file));
  t.strictSame(new Set(mounted.map((one) => one.hostPath)).size, process.arch === 'x64' ? 6 : 1);
});
