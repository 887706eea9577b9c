/** Boots the machines of the shop, and reads their versions and the ledger's records. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Test } from 'tap';
import type { AddMachineOptions } from '../../../image/local/qemu/lab/lab.ts';
import { waitForCluster } from '../../../image/local/qemu/lab/observe.ts';
import { openImage } from '../../../image/local/qemu/machine/image.ts';
import type { RolloutAnswer, SystemStatus } from '../../../runtime/admin/protocol.ts';
import { noAnswer } from '../../../runtime/testing/tolerated-errors.ts';
import { copyOperatorKey } from '../../kubectl-command.ts';
import { patiently, reachNode, type SiteNode } from './operated-site.ts';
import { note, ShopVisitor } from './shop-visitor.ts';
import { formingLimitSeconds, stageDirectory, stageLab, withBootFiles } from './stage.ts';

interface SiteOptions {
  /** A port of this computer's loopback, which the machines reach at http://10.77.0.2/. */
  readonly webPort?: number;
  readonly machine?: AddMachineOptions;
}

export async function bootSite(t: Test, raw: string, count: number, options: SiteOptions = {}) {
  const image = withBootFiles(openImage(raw), stageDirectory(t), {
    'trivet.yaml': `cluster: { expect: ${count} }\n`,
  });
  const lab = stageLab(t, image, { memoryMebibytes: 1024 });
  note(`the machines boot; their consoles are in ${lab.directory}`);
  const gateway = await lab.addGateway(count, options.webPort);
  const machines = await lab.startMachines(count, options.machine);
  await waitForCluster(machines, formingLimitSeconds);
  const keys = copyOperatorKey(lab.directory);
  const nodes: SiteNode[] = [];
  for (const machine of machines) nodes.push(await reachNode({ lab, gateway, keys }, machine));
  const ca = await patiently('the site has a CA', () => nodes[0]!.trivet('site-ca'));
  const visitor = new ShopVisitor({
    port: gateway.floating.httpsPort,
    tls: { servername: 'shop.example.net', ca },
  });
  return { lab, nodes, visitor };
}

export async function createClaim(node: SiteNode, directory: string, count: number): Promise<void> {
  if (count > 1) await patiently('the storage is enabled', () => node.trivet('enable', 'storage'), noAnswer);
  const spec = {
    storageClassName: count > 1 ? 'replicated' : 'local',
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '32Mi' } },
  };
  const file = path.join(directory, 'claim.json');
  writeFileSync(
    file,
    JSON.stringify({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'ledger' }, spec }),
  );
  await patiently('the PVC exists', () => node.kubectl('apply', '--validate=false', '-f', file), noAnswer);
}

export async function expectRecords(t: Test, visitor: ShopVisitor, version: number): Promise<void> {
  const acknowledged = [...visitor.acknowledged];
  const records = await patiently(`page and ledger answer with release ${version}`, () =>
    visitor.recordsOf(version),
  );
  t.strictSame(
    acknowledged.filter((record) => !records.includes(record)),
    [],
    `none of ${acknowledged.length} records is lost`,
  );
}

export function readSystems(nodes: readonly SiteNode[]): Promise<readonly SystemStatus[]> {
  return Promise.all(nodes.map(({ machine }) => machine.request('update.status') as Promise<SystemStatus>));
}

function readRollout({ machine }: SiteNode): Promise<RolloutAnswer> {
  return machine.request('update.rollout', { action: 'status' }) as Promise<RolloutAnswer>;
}

export async function outcomeOf(node: SiteNode, version: number): Promise<string | null> {
  return (
    (await readRollout(node)).verdicts?.find(({ origin }) => origin === `shop ${version}`)?.outcome ?? null
  );
}

/** Asks the machines in turn, because one of them may be restarting. */
export function showProgress(nodes: readonly SiteNode[]): NodeJS.Timeout {
  let [last, asked] = ['', 0];
  return setInterval(async () => {
    asked += 1;
    const answer = await readRollout(nodes[asked % nodes.length]!).catch(() => null);
    if (answer === null) return;
    const { machines, text, verdicts = [] } = answer;
    const versions = machines.map(({ version, state }) => `${version} ${state}`).join(', ');
    const now = [versions, text, ...verdicts.map((one) => `${one.origin} ${one.outcome} ${one.reason}`)].join(
      ' | ',
    );
    if (now !== last) note(now);
    last = now;
  }, 30_000);
}
