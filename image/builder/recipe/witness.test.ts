import t from 'tap';
import { readMachines } from '../../fleet/factory/read-machines.ts';
import { readSites } from '../../fleet/sites/read-sites.ts';
import { machineFields } from '../../media/flash/machine-values.ts';
import { planImage } from '../plan/plan.ts';
import { readRecipe } from './parse.ts';

const witness = 'extends: shop.yaml\nnode: { witness: true }\n';

t.test('the recipe of a witness extends that of its site', async (t) => {
  const directory = t.testdir({
    'shop.yaml':
      'extends: usb-x86_64\nname: shop\nversion: "2"\ninstaller: {}\nimages: [{ name: web, archive: web.tar }]\nupdate: { source: "https://example.com/" }',
    'pi.yaml': `${witness}architecture: arm64\ntarget: raspberry-pi`,
    'same.yaml': witness,
    'own.yaml': `${witness}name: other\nimages: [{ name: web, archive: web.tar }]`,
    'one.yaml': `${witness}name: other\nagent: { roles: { voters: 1 } }`,
  });
  const pi = await readRecipe(`${directory}/pi.yaml`);
  t.has(pi.recipe, { name: 'shop', version: '2', update: { source: 'https://example.com/' } });
  t.strictSame([pi.recipe.images, pi.recipe.installer], [[], undefined]);
  t.match(planImage(pi, '0').configuration, /witness: true/);
  await t.rejects(readRecipe(`${directory}/same.yaml`), /would take this image as their update/);
  await t.rejects(readRecipe(`${directory}/own.yaml`), /images.*no use on a witness/);
  await t.rejects(readRecipe(`${directory}/one.yaml`), /agent.roles.voters.*set it to 3/);
});

t.test('tables of machines and of sites have a column for witnesses', async (t) => {
  const machines = readMachines('name,witness\na,no\nb,\nc,Yes', 'm.csv');
  t.strictSame(
    machines.map(({ values }) => machineFields(values).node),
    [undefined, undefined, { witness: true }],
  );
  t.throws(() => readMachines('name,witness\na,2', 'm.csv'), /line 2: witness: must be yes/);
  const { sites } = readSites('site,witness\na,\nb,yes', 's.csv');
  t.strictSame(
    sites.map(({ hasWitness }) => hasWitness),
    [undefined, true],
  );
  t.throws(() => readSites('site,witness\na,2', 's.csv'), /line 2: witness must be yes/);
});
