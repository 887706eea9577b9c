import path from 'node:path';
import t from 'tap';
import { explainConfig } from '../explain.ts';
import { loadConfig } from '../load.ts';
import { readIfPresent } from '../source-files.ts';
import { readSettings } from './read-settings.ts';
import { setUpMachine } from './set-up-machine.ts';
import { sysctlWarnings } from './sysctls.ts';

const text = `node:
  labels: { room: kitchen }
  maxPods: 20
hostname: till
kernel:
  sysctls: { vm.swappiness: 10, vm.ratio: 1 2, vm.typo: 1 }
`;

t.test('machine.yaml overrides the node settings of the image, and sets sysctls', async (t) => {
  const image = { dataDirectory: t.testdirName, node: { labels: { site: 'a' }, maxPods: 50 } };
  const root = t.testdir({
    efi: { 'machine.yaml': text },
    etc: { 'machine-id': '12345678', 'config.yaml': JSON.stringify(image) },
    proc: { sys: { kernel: { hostname: 'a' }, vm: { swappiness: '60\n', ratio: '1\t2\n' } } },
  });
  const at = (name: string): string => path.join(root, name);
  await setUpMachine({ root, file: at('efi/machine.yaml'), kept: at('kept'), isDataMounted: () => true }, 0);
  const loaded = loadConfig({
    image: at('etc/config.yaml'),
    bootPartition: at('efi/trivet.yaml'),
    collected: at('run/trivet/config/platform.json'),
    credentials: null,
  });
  t.has(loaded.config.node, { name: 'till', labels: { site: 'a', room: 'kitchen' }, maxPods: 20 });
  t.equal(explainConfig(loaded).values.find((one) => one.path[1] === 'maxPods')?.origin?.line, 3);
  t.match(
    sysctlWarnings((file) => readIfPresent(at(file))),
    [/vm\.swappiness is "60" instead of "10"/, /no readable sysctl vm\.typo/],
  );
});

t.test('readSettings refuses invalid settings of node and kernel', async (t) => {
  for (const [written, message] of [
    ['node: { labels: { "a b": c } }', /NAME or DOMAIN\/NAME/],
    ['node: { labels: { kubernetes.io/os: c } }', /set by the node itself/],
    ['node: { labels: { node-restriction.kubernetes.io/a: c } }', /kubectl label/],
    ['node: { labels: { gpu: true } }', /labels\.gpu: must be/],
    ['node: { taints: [{ key: a, effect: Never }] }', /NoSchedule/],
    ['node: { reserved: { memory: 500m } }', /such as 500Mi/],
    ['node: { maxPods: 300 }', /250/],
    ['node: { allowedSysctls: [vm.max_map_count] }', /kernel\.sysctls/],
    ['kernel: { sysctls: { vm.a: "1\\nvm.b = 2" } }', /one line/],
    ['kernel: { sysctls: { ../a: 1 } }', /not the name of a sysctl/],
    ['kernel: { sysctls: { net.ipv4.ip_forward: 0 } }', /must stay 1/],
  ] as const)
    t.throws(() => readSettings(written, 'machine.yaml'), { message }, written);
});
