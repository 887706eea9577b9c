import { globSync } from 'node:fs';
import path from 'node:path';
import { build } from 'esbuild';
import t from 'tap';
import { entryOf } from '../base/problems/catalogue.ts';
import { addonNames, addonSettings, addons } from '../config/addons/list.ts';
import { declarations } from './list.ts';
import { addonNeeds, addonPorts, isAddonEnabled, reservedPortsOf, selfContainedComponents } from './needs.ts';
import { components } from './runner/components.ts';

const cwd = import.meta.dirname;
const enabled = <Name extends (typeof addonNames)[number]>(name: Name) => ({
  ...addonSettings({ addons: {} }, name),
  enabled: true,
});

t.test('the needs name exactly the units and scripts that exist', async (t) => {
  const named = addonNeeds.flatMap(({ addon, units = [], scripts = [] }) => [
    ...units.map(({ name }) => `${addon}/units/${name}`),
    ...scripts.map((name) => `${addon}/scripts/${name}`),
  ]);
  t.strictSame(named.sort(), globSync('*/{units,scripts}/*', { cwd }).sort());
});

t.test('each addon and each self-contained component is in the list', async (t) => {
  for (const name of [...addonNames, ...selfContainedComponents])
    t.ok(components.find((one) => one.name === name)?.isEnabled, name);
  t.ok(selfContainedComponents.includes('ingress'));
  t.notOk(selfContainedComponents.includes('fleet'), 'it may wait for its uplink');
});

t.test('no two addons have the same port, and a port has the default of its setting', async (t) => {
  t.equal(new Set(addonPorts.map(({ number }) => number)).size, addonPorts.length);
  for (const { addon, setting, number } of addonPorts)
    if (setting !== undefined) t.equal(addons[addon].settings[setting]?.default, number, addon);
});

t.test('reservedPortsOf follows the settings, and leaves out the ports for visitors', async (t) => {
  const all = {
    ingress: enabled('ingress'),
    dashboard: { ...enabled('dashboard'), port: 9443 },
    registry: enabled('registry'),
  };
  t.strictSame(Object.fromEntries(reservedPortsOf(all)), { 9443: 'dashboard', 5000: 'registry' });
  t.equal(reservedPortsOf({ registry: { ...all.registry, enabled: false } }).size, 0);
});

t.test('the ingress enables the certificates, unless they are disabled', async (t) => {
  const ingress = enabled('ingress');
  t.notOk(isAddonEnabled({}, 'certificates'));
  t.ok(isAddonEnabled({ ingress }, 'certificates'));
  t.notOk(
    isAddonEnabled({ ingress, certificates: { ...enabled('certificates'), enabled: false } }, 'certificates'),
  );
});

t.test('each declaration is in the list, and has its code', async (t) => {
  const folders = declarations.map(({ name, folder = name }) => folder).sort();
  for (const file of ['declaration.ts', 'start.ts'])
    t.strictSame(globSync(`*/**/${file}`, { cwd }).map(path.dirname).sort(), folders, file);
});

t.test('the declarations say which components have methods', async (t) => {
  const folders = declarations.flatMap(({ name, folder = name, hasMethods }) => (hasMethods ? folder : []));
  t.strictSame(globSync('*/**/methods.ts', { cwd }).map(path.dirname).sort(), folders.sort());
});

t.test('no two declarations have the same code of a problem', async (t) => {
  for (const { problems = {} } of declarations)
    for (const [code, entry] of Object.entries(problems)) t.equal(entryOf(code), entry, code);
});

t.test('the declarations load no library, and no code of a component', async (t) => {
  const { metafile } = await build({
    absWorkingDir: cwd,
    entryPoints: ['list.ts'],
    platform: 'node',
    bundle: true,
    write: false,
    metafile: true,
  });
  t.strictSame(
    Object.keys(metafile.inputs)
      .filter((file) => !/declaration\.ts$|^\.\.\/(base|config)\//.test(file))
      .sort(),
    ['../machine/install/paths.ts', 'list.ts', 'storage/node/folders.ts'],
  );
});

t.test('what the first pod of an image needs does not wait for that pod', async (t) => {
  // The cluster learns from `rollout` which manifests a machine's image has.
  for (const name of ['containers', 'manifests', 'rollout'])
    t.equal(components.find((one) => one.name === name)!.startsAfterPods, undefined, name);
});
