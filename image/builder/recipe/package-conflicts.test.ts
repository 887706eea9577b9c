import t from 'tap';
import { parseRecipe } from './parse.ts';

const base = 'name: shop\narchitecture: arm64\ntarget: linux\n';

t.test('the target linux takes the fields of the cluster and the application', async (t) => {
  const text = `${base}addons: [ingress]\nsizes: { memory: 1G }\nupdate: { source: "https://example.net" }`;
  t.equal(parseRecipe(text, 'r.yaml').recipe.target, 'linux');
});

t.test('the target linux refuses the fields that belong to the host', async (t) => {
  for (const [line, field] of [
    ['packages: [chrony]', 'packages'],
    ['kernel: { modules: [i2c-dev] }', 'kernel'],
    ['network: { dns: [192.0.2.53] }', 'network'],
    ['data: { encrypt: tpm2 }', 'data'],
    ['sizes: { slot: 1G }', 'sizes.slot'],
    ['agent: { admin: { consoles: [/dev/hvc0] } }', 'agent.admin.consoles'],
  ])
    t.throws(() => parseRecipe(base + line, 'r.yaml'), {
      message: `r.yaml, line 4: ${field}: the target linux leaves this to the machine’s own system: remove it`,
    });
});
