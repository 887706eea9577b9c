import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { builderCommand } from '../../runtime/testing/commands.ts';

t.setTimeout(300_000);

t.test('a new recipe takes the folder’s Compose file, and its printed objects can replace it', async (t) => {
  const cwd = t.testdir({
    'docker-compose.yml': 'services: { web: { image: web:1, ports: ["81:80"], environment: { PIN: hush } } }',
  });
  const recipe = path.join(cwd, 'shop.yaml');
  const env = { ...process.env, XDG_CONFIG_HOME: path.join(cwd, '.config') };
  const trivet = (...words: string[]) => builderCommand.with({ cwd, env }).runSync(['recipe', ...words]);
  t.match(trivet('new', 'shop'), { code: 0, out: /with docker-compose.yml/ });
  appendFileSync(recipe, 'pullImages: false\nrelease: { trialSeconds: 100 }\n');
  const hidden = trivet('render', 'shop.yaml');
  t.match(hidden, { code: 0, out: /^# +load-balancer: \{\}$.*kind: Deployment/ms });
  t.notMatch(hidden.out, 'hush');
  const { out } = trivet('render', 'shop.yaml', '--secrets');
  writeFileSync(path.join(cwd, 'objects.yaml'), out);
  const printed = [...out.matchAll(/^# (.*)$/gm)].slice(1).map(([, line]) => line);
  const moved = ['manifests: [objects.yaml]', ...printed].join('\n');
  writeFileSync(recipe, readFileSync(recipe, 'utf8').replace(/^compose: .*/m, moved));
  t.has(trivet('check', 'shop.yaml'), { code: 0 });
  t.equal(trivet('render', 'shop.yaml', '--secrets').out, out.replace(/^(#.*\n)+/, ''));
});

t.test('the check of a Compose project ends with its ports, volumes and unjudged services', async (t) => {
  const cwd = t.testdir({
    'shop.yaml': 'extends: cloud-x86_64\nname: shop\ncompose: compose.yaml',
    'compose.yaml': `services:
  web: { image: a:1, ports: ["8080:80"] }
  worker: { image: a:1, volumes: [/mnt/nas:/photos] }`,
  });
  const env = { ...process.env, XDG_CONFIG_HOME: path.join(cwd, '.config') };
  t.match(builderCommand.with({ cwd, env }).runSync(['recipe', 'check', 'shop.yaml']), {
    code: 0,
    out: /^8080\/tcp +web$.*^path-mnt-nas +grows .* empty, not the files of \/mnt\/nas$.*HEALTHCHECK: worker\n$/ms,
  });
});
