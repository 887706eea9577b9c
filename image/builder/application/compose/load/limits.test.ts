import t from 'tap';
import { maxChainLength, maxFileCharacters } from './limits.ts';
import { openLoader, web } from './testing/write-project.ts';

const times = <Item>(length: number, make: (index: number) => Item): Item[] =>
  Array.from({ length }, (_, index) => make(index));

await t.test('loadProject refuses a project above each limit', async (t) => {
  const { refusalOf } = openLoader(t);
  const aliases = times(30, (n) => `x-${n + 1}: &a${n + 1} [*a${n}, *a${n}]\n`).join('');
  const doubling = times(40, (n) => `A${n + 1}=$A${n}$A${n}\n`).join('');
  const chain = times(maxChainLength + 1, (n) => `  s${n}: { extends: s${n + 1} }\n`).join('');
  const includes = (length: number, repeats: number) => ({
    'compose.yaml': 'include: [0.yaml]',
    ...Object.fromEntries(
      times(length, (n) => [`${n}.yaml`, `include: [${`${n + 1}.yaml,`.repeat(repeats)}]`]),
    ),
    [`${length}.yaml`]: web(),
  });
  const cases = [
    [`#${'a'.repeat(maxFileCharacters)}`, 'compose.yaml: this has more than 1048576 characters'],
    [`x-a: ${'['.repeat(100_000)}`, 'nested more than 64 levels'],
    ['---\n'.repeat(300), 'more than 256 documents'],
    ['x-a: &a [*a]', 'an alias contains itself'],
    ['x-a: &a { <<: *a }', 'an alias contains itself'],
    [`x-0: &a0 a\n${aliases}`, 'more than 500000 values'],
    [`x-a: &a ${'a'.repeat(100_000)}\nx-b: [${'*a,'.repeat(1000)}]`, 'characters after expansion'],
    [web(`user: ${`\${A:-`.repeat(20)}${'}'.repeat(20)}`), 'variables are nested more than 16'],
    [{ 'compose.yaml': web(), '.env': `A0=a\n${doubling}` }, '.env, line 22: the value has more than'],
    [web('ports: [1-20000]'), 'more than 16384 ports'],
    [web() + chain, 'more than 32 services extend each other'],
    [includes(maxChainLength, 1), 'more than 32 files include each other'],
    [includes(20, 2), 'more than 256 files'],
  ] as const;
  for (const [files, message] of cases) t.match(await refusalOf(files), message, message);
});

await t.test('loadProject follows a long chain of dependencies', async (t) => {
  const services = times(2000, (n) => `  s${n}: { image: a, links: [${n < 1999 ? `s${n + 1}` : 'web'}] }\n`);
  const { project } = await openLoader(t).load(web() + services.join(''));
  t.equal(Object.keys(project.services).length, 2001);
});
