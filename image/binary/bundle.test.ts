import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { architectureOf } from '../architecture.ts';
import { checkout } from '../checkout.ts';
import { bundleRuntime, runtimeEntryPoints } from './bundle.ts';

t.test('bundleRuntime keeps rarely used libraries out of the bundles that an idle agent loads', async (t) => {
  const directory = t.testdir({});
  const architecture = architectureOf('x86_64');
  const build = { version: '1', commit: 'none', linkage: 'static' } as const;
  const used = await bundleRuntime({ checkout, architecture, ...build, outputDirectory: directory });
  const names = Object.keys(runtimeEntryPoints).map((name) => `${name}.cjs`);
  t.same(readdirSync(directory).sort(), names.sort());
  const has = (name: string, text: string): boolean =>
    readFileSync(path.join(directory, name), 'utf8').includes(text);
  // Marker strings: a bundle that includes one of these libraries contains the library's string.
  const [grpc, x509, zod] = ['grpc-node-js/', 'tsyringe', 'ZodError'];
  t.ok(has('grpc.cjs', grpc) && has('x509.cjs', x509) && has('agent.cjs', zod));
  for (const name of ['agent.cjs', 'core-thread.cjs']) {
    t.ok(has(name, 'require("./grpc.cjs")'), `${name} can load gRPC`);
    t.notOk(has(name, grpc) || has(name, x509), `${name} contains neither gRPC nor x509`);
  }
  t.ok(has('core-thread.cjs', 'require("./certificates.cjs")'));
  const metrics = 'nodejs_eventloop_lag_seconds';
  t.ok(has('agent.cjs', 'require("./metrics.cjs")') && has('metrics.cjs', metrics));
  t.notOk(has('agent.cjs', metrics), 'the agent loads the metrics library only when metrics are requested');
  t.ok(has('certificates.cjs', 'require("./x509.cjs")') && !has('certificates.cjs', x509));
  t.notOk(has('trivet.cjs', zod) || has('trivet.cjs', grpc), 'trivet.cjs contains neither Zod nor gRPC');
  t.ok(has('dashboard-page.cjs', 'uplot') && !has('agent.cjs', 'uplot'), 'only a browser loads the page');
  for (const name of ['preact', 'uplot', 'uqr'])
    t.ok(
      used.some((file) => file.includes(`/node_modules/${name}/`)),
      `the licence of ${name} is collected`,
    );
  t.ok(
    used.includes(path.join(checkout, 'runtime/main.ts')),
    'bundleRuntime returns the source files that it bundled',
  );
});
