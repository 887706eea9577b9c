/**
 * Types the examples of docs/backup.md and docs/restore.md, with PostgreSQL under load and MinIO, and asks
 * each restored database. It fails if a page has an example that it has not run.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parse } from 'yaml';
import { debianFiles, debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import { readCode } from '../../../image/dev/manual/read-code.ts';
import { startMinio, withMinio } from '../../../image/fleet/sites/testing/minio.ts';
import { bucketKey } from '../../../image/fleet/testing/seaweed.ts';
import { addresses, agentDirectory } from '../../../image/local/up/cluster-plan.ts';
import { operatorWords } from '../../../image/local/up/testing/local-commands.ts';
import { withNodes } from '../../../image/local/up/testing/up-cluster.ts';
import { Command } from '../../testing/command.ts';
import { referenceProgram } from '../../testing/reference-program.ts';
import { until } from '../../testing/until.ts';
import { databaseOf, postgresSite } from './testing/postgres-site.ts';

const timeout = 1_800_000;
t.setTimeout(timeout);

const blocks = ['docs/backup.md', 'docs/restore.md']
  .flatMap((page) =>
    readCode({ path: page, text: readFileSync(path.resolve(import.meta.dirname, '../../..', page), 'utf8') }),
  )
  .filter(({ language }) => language !== null);
const { examples = [], scripts = [] } = Object.groupBy(blocks, ({ language }) =>
  language === 'yaml' ? 'examples' : 'scripts',
);
/** A recovery needs no backup. `recovery.long.test.ts` has it. */
const lines = scripts
  .flatMap((block) => block.text.replaceAll('\\\n', '').split('\n'))
  .map((line) => line.replace(/ +#.*/, ''))
  .filter((line) => line !== '' && !line.startsWith('trivet recover'));
const quoted = (words: readonly string[]) => words.map((word) => `'${word}'`).join(' ');

t.test('the examples of the manual', { skip: withNodes.skip || withMinio.skip, timeout }, async (t) => {
  const site = await postgresSite(t);
  const { kubectl, command, step, apply, ask, underLoad, checkRestored, paths } = site;
  const { pid } = site.network.host;
  const bucket = `${(await startMinio(t, '', '', { address: addresses.switch, pid })).address}/shop`;
  const keygen = path.join(await debianFiles('age'), 'usr/bin/age-keygen');
  writeFileSync(path.join(paths.logs, 'key.txt'), execFileSync(keygen, { stdio: 'pipe' }));
  const programs = `
    trivet() { ${quoted([process.execPath, path.join(paths.system, agentDirectory, 'trivet.cjs')])} "$@" ${quoted(operatorWords(site))}; }
    kubectl() { '${referenceProgram('kubectl')}' --kubeconfig '${paths.kubeconfig}' "$@"; }
    restic() { nsenter --target ${pid} --net ${quoted((await debianPrograms('restic'))('usr/bin/restic'))} --no-cache "$@"; }`;
  const values = new Map([
    [/s3:https:\/\/s3\.example\.net\/backups\/shop|ADDRESS|REPOSITORY/, bucket],
    [/(?<=AWS_ACCESS_KEY_ID=)…/, bucketKey.AWS_ACCESS_KEY_ID],
    [/(?<=AWS_SECRET_ACCESS_KEY=)…/, bucketKey.AWS_SECRET_ACCESS_KEY],
    [/age1…/, String(execFileSync(keygen, ['-y', path.join(paths.logs, 'key.txt')])).trim()],
    [/(?<=--confirm )\w+/, 'test'],
    [/ --server 192\.0\.2\.11/, ''],
  ]);
  const shell = new Command('sh', ['sh', '-ec'], {
    cwd: paths.logs,
    env: { PATH: process.env.PATH, HOME: t.testdirName, ...bucketKey },
    quotesOutput: true,
  });
  const typed = new Set<string>();
  /** Runs the manual's lines that match, in one shell. `more` replaces further words. */
  const type = (pattern: RegExp, more: Readonly<Record<string, string>> = {}): Promise<string> => {
    const chosen = lines.filter((line) => pattern.test(line));
    if (chosen.length === 0) throw new Error(`The manual has no line like ${pattern}.`);
    for (const line of chosen) typed.add(line);
    const script = [...values, ...Object.entries(more)].reduce(
      (all, [word, value]) => all.replaceAll(new RegExp(word, 'g'), value),
      chosen.join('\n'),
    );
    return shell.output([`${programs}\n${script}`]);
  };
  /** Starts a second server on a claim from `--as`. */
  const checkCopy = async (t: Parameters<typeof checkRestored>[0], claimName: string, rows: number) => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }];
    const spec = { ...databaseOf({}).spec.template.spec, volumes };
    await apply({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'copy', namespace: 'shop' }, spec });
    await checkRestored(t, rows, 'copy');
    await kubectl(['-n', 'shop', 'delete', 'pod/copy', `pvc/${claimName}`]);
  };

  t.equal(examples.length, 1, 'this test knows every YAML example');
  const { annotations } = parse(examples[0]!.text);
  await kubectl(['create', 'namespace', 'shop']);
  await kubectl(['-n', 'shop', 'create', 'secret', 'generic', 'db', '--from-literal=PASSWORD=sesame']);
  await apply(databaseOf(annotations));
  await site.fill();
  let rows = 0;

  await step('a file gives a copy of the PVC, and replaces it', async (t) => {
    rows = await underLoad(() => type(/^trivet backup shop\.backup$/));
    t.match(await type(/shop\.backup --check/), /complete and verified.*shop\/data-db-0.*frozen/s);
    await type(/--as before/);
    await checkCopy(t, 'before', rows);
    await type(/shop\.backup --namespace/);
    await checkRestored(t, rows);
  });

  await step('an encrypted file of a live database needs consent, and has a sound dump', async (t) => {
    await kubectl(['-n', 'shop', 'annotate', 'pod/db-0', 'trivet/backup-mode=live']);
    rows = await underLoad(() => type(/--encrypt-to/));
    t.match(await type(/--check --identity/), /complete and verified/);
    const restore = (file: string) =>
      type(/restore FILE --claim/, { FILE: `FILE --identity key.txt${file}` });
    await t.rejects(restore(''), /live copy: shop\/data-db-0.*Nothing was changed.*--allow-live-copy/s);
    t.match(await command.run('restore FILE --identity key.txt --confirm test --replace'), {
      code: 1,
      err: /Nothing was changed.*--allow-live-copy/,
    });
    t.equal(await ask('SELECT count(*) FROM later'), '0', 'the present data is untouched');
    await restore(' --allow-live-copy');
    await ask('DELETE FROM pgbench_history');
    await type(/dump\.sql/);
    await checkRestored(t, rows);
  });

  await step('the bucket gets a backup, and plain restic its password', async (t) => {
    rows = await underLoad(async () => {
      await type(/create secret generic backup|^trivet enable backup/);
      await until(
        'the first backup is there',
        async () => / complete/.test(await type(/^trivet backups$/)),
        180,
      );
    });
    const password = await kubectl(['-n', 'kube-system', 'get', 'secret', 'trivet-backup-key', '-o', 'json']);
    t.equal((await type(/copies\.json/)).trim(), atob(JSON.parse(password).data.password));
  });

  await step('the bucket gives copies of the PVC, and replaces it', async (t) => {
    await type(/--as yesterday/);
    await checkCopy(t, 'yesterday', rows);
    await command.output('enable storage');
    await type(/--as old/);
    await checkCopy(t, 'old', rows);
    const [{ id }] = JSON.parse(await command.output('backups --json')).backups;
    await type(/--backup ID/, { '\\bID\\b': id });
    await checkRestored(t, rows);
  });

  await step('a deleted namespace comes back', async (t) => {
    await kubectl(['delete', 'namespace', 'shop']);
    t.match(
      await type(/--namespace shop --dry-run/),
      /are created: Namespace shop.*Secret db.*StatefulSet db/,
    );
    await t.rejects(kubectl(['get', 'namespace', 'shop']), /not found/);
    await type(/^trivet restore --namespace shop$/);
    await checkRestored(t, rows);
    t.equal(await site.inPod('echo $PASSWORD'), 'sesame');
  });

  await step('a new machine restores the site', async (t) => {
    await site.replaceMachine();
    await type(/^export AWS|--from s3:/, { '--confirm': '--replace --confirm' });
    await site.joinRestored();
    await checkRestored(t, rows);
  });

  t.strictSame(
    lines.filter((line) => !typed.has(line)),
    [],
    'every example has run',
  );
});
