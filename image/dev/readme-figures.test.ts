import { readFileSync } from 'node:fs';
import t from 'tap';

const read = (file: string): string => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
const [readme, measured] = [read('README.md'), read('docs/measured.md')];
const pods = 'Pods, compared with Kubernetes';
const datastore = 'The datastore and etcd';
const api = 'Compared with kube-apiserver';

/** For each row of the README's table, the section and row of docs/measured.md. */
const sources: Readonly<Record<string, readonly [section: string, row: string]>> = {
  'memory of Kubernetes with 100 pods': [pods, '100 pods: Kubernetes, MiB'],
  'one pod is ready': [pods, 'one pod is ready, ms'],
  '100 pods are ready': [pods, '100 pods start: all ready, s'],
  '`kubectl exec`': [pods, 'kubectl exec, ms'],
  "no writes after the leader's process is killed, median": [
    datastore,
    'no successful write after a leader was killed, median of 20',
  ],
  'writes to the datastore a second, 16 at a time': [datastore, 'put, 16 in flight'],
  "creates a second, 32 at a time, beside MicroK8s' k8s-dqlite on three nodes": [
    api,
    'creates a second at the leader, 32 in flight',
  ],
  "the same beside K3s' kine with SQLite on one node": [api, 'creates a second, 32 in flight'],
  'three emulated machines, from power-on to highly available': [
    'Starting',
    'three new emulated machines are highly available',
  ],
};

/** The rows of a section's tables without their heads, and without empty cells. */
function rowsOf(page: string, section: string): string[][] {
  const text = page.split('\n## ').find((part) => part.startsWith(`${section}\n`)) ?? '';
  const bodies = text.replaceAll(/^\|.*\n\| ---.*/gm, '');
  return (bodies.match(/^\|.*/gm) ?? []).map((row) => row.split(/ ?\| ?/).filter(Boolean));
}

function measuredRow(section: string, name: string): string[] {
  const row = rowsOf(measured, section).find(([first]) => first === name);
  if (row === undefined) throw new Error(`docs/measured.md has no row "${name}" under "${section}"`);
  return row;
}

const numberIn = (cell = ''): number => Number.parseFloat(cell.replaceAll(',', ''));

t.test('the table of the README has the measured figures and units', async (t) => {
  const rows = rowsOf(readme, 'Figures');
  t.strictSame(
    rows.map(([name]) => name),
    Object.keys(sources),
  );
  for (const [name = '', ...figures] of rows) {
    const source = measuredRow(...sources[name]!);
    for (const [index, figure] of figures.entries()) {
      t.equal(numberIn(figure), numberIn(source[index + 1]), name);
      const [, unit] = figure.split(' ');
      if (unit !== undefined) t.ok(source.join(' ').split(' ').includes(unit), `${name}: ${unit}`);
    }
  }
});

t.test('the text of the README has no other figures than measured ones', async (t) => {
  const text = readme.replaceAll(/^\|.*/gm, '');
  t.strictSame(text.match(/\d[\d.,]* (?:to \d+ )?(?:of \d+|[KMG]i?B|m?s|seconds|minutes)\b/g), [
    measuredRow('The demo', '`npm run demo`, with the first installation and build')[1],
    measuredRow('The demo', '`npm test`')[1],
    measuredRow('Images', '`cloud-x86_64`')[1],
    rowsOf(read('docs/compatibility.md'), "Kubernetes' test suite")[0]?.[2]?.replaceAll('*', ''),
  ]);
  const [, own, upstream] = measuredRow(pods, '100 pods: Kubernetes, MiB');
  t.match(text, /less than a third of upstream's memory/);
  t.equal(Math.floor(numberIn(upstream) / numberIn(own)), 3);
});
