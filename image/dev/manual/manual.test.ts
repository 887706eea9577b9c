/** Checks the real manual. `planted-mistakes.test.ts` shows that the checks find faults. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { checkLinksOf, readPages } from '../links.ts';
import { readSources } from '../sources.ts';
import { checkCommands, findForeignOptions } from './check-commands.ts';
import { checkFields, checkIndex, checkNamedPages, checkPaths, checkScripts } from './check-names.ts';
import { checkExamples, findExamples, foreignExample } from './check-yaml.ts';
import { findCalls } from './find-calls.ts';
import { readCode } from './read-code.ts';

const checkout = path.resolve(import.meta.dirname, '../../..');
const read = (file: string): string => readFileSync(path.join(checkout, file), 'utf8');
const pages = readPages(checkout);
const code = pages
  .filter((page) => !/^(image|runtime|qemu-tests)\//.test(page.path))
  .flatMap(readCode)
  // This page teaches how to write an addon, with one that does not exist.
  .filter(({ location, text }) => !(location.startsWith('docs/changing.md') && text.includes('greeter')));
/** Pages for developers also name the options of scripts, and the fields of internal records. */
const forUsers = code.filter(
  ({ location }) => !/^(ARCHITECTURE|docs\/(decisions|changing|testing|measured))/.test(location),
);

t.test('the index lists every page, and all links lead somewhere', async (t) => {
  t.strictSame(checkIndex(pages), []);
  t.strictSame(checkLinksOf(checkout), []);
});

t.test('the pages exist that messages, comments and recipes name', async (t) => {
  const recipes = globSync('recipes/**/*.{yaml,json}', { cwd: checkout }).map((file) => ({
    path: file,
    text: read(file),
  }));
  const sources = readSources(checkout).filter((file) => !/^image\/dev\/.*\.test\.ts$/.test(file.path));
  t.strictSame(checkNamedPages([...sources, ...recipes], pages), []);
});

t.test('the scripts, source files and fields exist that pages name', async (t) => {
  t.strictSame(
    checkScripts(pages.flatMap(readCode), Object.keys(JSON.parse(read('package.json')).scripts)),
    [],
  );
  t.strictSame(
    checkPaths(code, (file) => existsSync(path.join(checkout, file))),
    [],
  );
  t.strictSame(checkFields(forUsers), []);
});

t.test('every call of trivet fits the description of its command', async (t) => {
  const count = code.flatMap(({ text }) => findCalls(text)).length;
  t.ok(count > 1000, `${count} calls were found`);
  t.strictSame(checkCommands(code), []);
});

t.test('an option without a command is one of trivet, or of a listed program', async (t) => {
  const others = {
    az: ['--custom-data', '--user-data'],
    docker: ['--privileged', '--userns'],
    k3s: ['--cluster-cidr', '--cluster-reset', '--disable', '--service-cidr', '--tls-san'],
    kubectl: ['--disable-eviction', '--show-capacity'],
    kubernetes: [
      '--kubelet-insecure-tls',
      '--leader-elect',
      '--node-monitor-grace-period',
      '--seccomp-default',
    ],
    qm: ['--bios', '--cicustom', '--efidisk0', '--ide2', '--ipconfig0'],
  };
  t.strictSame(findForeignOptions(forUsers), Object.values(others).flat().sort());
});

t.test('the product accepts every YAML example', async (t) => {
  const examples = findExamples(code);
  t.ok(examples.length > 50, `${examples.length} examples were found`);
  t.strictSame(await checkExamples(examples), []);
  t.strictSame(
    examples.flatMap(({ text }) => foreignExample.exec(text) ?? []),
    [
      '# For Compose',
      '# For Compose',
      '# For Compose',
      '# For Compose',
      '# For Prometheus, under scrape_configs',
      '# For the chart kube-prometheus-stack',
      '# For Compose',
    ],
    'only these have no schema',
  );
});
