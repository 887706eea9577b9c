import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../../base/architecture.ts';
import { checkout } from '../../base/checkout.ts';
import { bundleRuntime } from './bundle.ts';

t.test('bundleRuntime writes ASCII chunks that contain each library once', async (t) => {
  const directory = t.testdir({});
  const architecture = architectureOf('x86_64');
  const build = { version: '1', commit: 'c0ffee+', linkage: 'static' } as const;
  const used = await bundleRuntime({ checkout, architecture, ...build, outputDirectory: directory });
  const texts = new Map(
    readdirSync(directory).map((name) => [name, readFileSync(path.join(directory, name), 'utf8')]),
  );
  const having = (pattern: RegExp) => [...texts.keys()].filter((name) => pattern.test(texts.get(name)!));
  t.strictSame(having(/[\u0080-\uffff]/), [], 'the loader reads one byte for each character');
  const required = [...texts.values()].flatMap((text) => text.match(/(?<=require\("\.\/)[^"]+/g) ?? []);
  t.strictSame(
    required.filter((name) => !texts.has(name)),
    [],
  );
  t.strictSame(having(/grpc-node-js\//), ['grpc.cjs']);
  t.strictSame(having(/tsyringe/), ['x509.cjs']);
  t.strictSame(having(/nodejs_eventloop_lag_seconds/), ['metrics.cjs']);
  t.strictSame(having(/uplot/), ['components.dashboard.page-files.0.cjs']);
  t.strictSame(having(/c0ffee\+/), ['base.version.0.cjs']);
  for (const name of ['preact', 'uplot', 'uqr', 're2js', '@peculiar/x509'])
    t.ok(
      used.some((file) => file.includes(`/node_modules/${name}/`)),
      `the licence of ${name} is collected`,
    );
  t.ok(
    used.includes(path.join(checkout, 'runtime/main.ts')),
    'bundleRuntime returns the source files that it bundled',
  );
});
