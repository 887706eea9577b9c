import t from 'tap';
import { parseRecipe } from '../recipe/parse.ts';
import { planImage } from './plan.ts';

const planOf = (kernel: string) =>
  planImage(parseRecipe(`name: a\narchitecture: arm64\ntarget: cloud\nkernel: ${kernel}`, 'r.yaml'), '1');

t.test('a recipe without drivers and reserved CPUs gets nothing for them', async (t) => {
  const plan = planOf('{}');
  t.strictSame([plan.hasExternalDrivers, plan.driverPackages, plan.components], [false, [], ['main']]);
  t.notMatch(JSON.stringify([plan.settings, plan.links, plan.commandLine]), /cpus|nvidia|irq|nohz|efi=/i);
});

t.test('the real-time kernel reserves one CPU, unless the recipe names a number', async (t) => {
  const plan = planOf('{ flavour: rt }');
  t.ok(plan.basePackages.includes('linux-image-rt-arm64'));
  t.match(plan.commandLine, /efi=runtime irqaffinity=0-0 nohz_full=1-N isolcpus=managed_irq,1-N$/);
  t.notMatch(planOf('{ flavour: rt, reservedCpus: 0 }').commandLine, /nohz/);
  t.strictSame(
    planOf('{ reservedCpus: 2 }').settings.flatMap(({ path, content }) =>
      path.includes('cpus') ? content : [],
    ),
    ['[Scope]\nAllowedCPUs=0-1\n', '[Slice]\nAllowedCPUs=0-1\n', '2\n'],
  );
});

t.test('NVIDIA’s driver brings its firmware, libraries and archive areas', async (t) => {
  const plan = planOf('{ drivers: [nvidia-open-kernel-dkms, { source: grabber }] }');
  for (const name of ['nvidia-open-kernel-dkms', 'firmware-nvidia-gsp', 'libcuda1'])
    t.ok(plan.driverPackages.includes(name), name);
  t.ok(plan.components.includes('non-free'));
  t.strictSame(planOf('{ drivers: [v4l2loopback-dkms] }').driverPackages, ['v4l2loopback-dkms']);
});

t.test('a folder that is written like a package is refused with the correct form', async (t) => {
  t.throws(() => planOf('{ drivers: [./grabber] }'), { message: /kernel\.drivers.*\{ source: FOLDER \}/ });
});
