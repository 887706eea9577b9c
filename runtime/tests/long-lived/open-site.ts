/** Starts three local nodes with every addon but `storage`, and the servers that those addons talk to. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Test } from 'tap';
import { debianPrograms } from '../../../image/builder/packages/testing/debian-programs.ts';
import { openDesk } from '../../../image/fleet/sites/testing/desk.ts';
import { addresses } from '../../../image/local/up/cluster-plan.ts';
import type { LocalNode } from '../../../image/local/up/local-node.ts';
import { bundledTrivet, operatorWords } from '../../../image/local/up/testing/local-commands.ts';
import { localCluster } from '../../../image/local/up/testing/local-nodes.ts';
import { listenIn, relayTo } from '../../../image/local/up/testing/site-links.ts';
import { upCluster } from '../../../image/local/up/testing/up-cluster.ts';
import { openReceiver } from '../../components/alerts/testing/receiver.ts';
import { servePuts } from '../../components/bucket/testing/put-server.ts';
import { Command } from '../../testing/command.ts';
import { until } from '../../testing/until.ts';
import { startPebble } from '../addons/testing/pebble.ts';
import { floating, shopRecipe } from './shop-recipe.ts';

export type Site = Awaited<ReturnType<typeof openSite>>;

export const keptBackups = 3;

/** @param directory gets the files of the operator's computer */
export async function openSite(t: Test, directory: string) {
  const recipe = path.join(directory, 'shop.yaml');
  writeFileSync(recipe, shopRecipe(1, null));
  const cluster = await upCluster(t, 3, 'shop', recipe);
  const nodes = cluster.nodes as readonly [LocalNode, LocalNode, LocalNode];
  const { network, paths, kubectl } = cluster;
  const prefix = ['nsenter', `--net=/proc/${network.host.pid}/ns/net`];
  const options = { cwd: directory, timeout: 600_000, quotesOutput: true };
  const trivet = bundledTrivet(paths.system).with({ ...options, suffix: operatorWords(cluster) }).output;
  /** Makes a server on loopback reachable for the nodes, and returns its address there. */
  const offer = async (url: string): Promise<string> => {
    const port = Number(new URL(url).port);
    await listenIn(t, network.host, { host: addresses.switch, port }, relayTo(port));
    return url.replace('127.0.0.1', addresses.switch);
  };

  const receiver = await openReceiver(t);
  const webhook = await offer(`http://${receiver.host}/`);
  await trivet(`enable alerts --set webhook=${webhook} --set delaySeconds=10`);

  const target = { address: floating.ingress, port: 80 };
  const acme = await startPebble(t, { address: addresses.switch, target, validSeconds: 900, prefix });
  await trivet(`enable certificates --set acmeServer=${acme.url} --set acmeCa=@${acme.caFile}`);

  const bucket = await servePuts(t);
  const desk = await openDesk(directory, `s3:${await offer(bucket.address)}`, prefix);
  t.match(await desk.trivet('fleet add shop'), /^0 /, 'the site gets its key for the fleet');
  await kubectl(['apply', '-f', desk.at('site-shop/shop/site-key.yaml')]);
  await trivet('enable fleet --set intervalSeconds=30');

  mkdirSync(path.join(nodes[0].disk, 'mnt/usb'));
  const retention = `--set keepLast=${keptBackups} --set keepDaily=0 --set keepWeekly=0 --set keepMonthly=0`;
  await trivet(`enable backup --set repository=${nodes[0].name}:/mnt/usb ${retention}`);

  const programs = await debianPrograms('curl', 'postgresql-client-17', 'mosquitto-clients', 'skopeo');
  const env = {
    PATH: process.env.PATH,
    HOME: directory,
    XDG_RUNTIME_DIR: directory,
    _CONTAINERS_ROOTLESS_UID: '1',
  };
  return {
    ...cluster,
    nodes,
    cluster: localCluster(nodes),
    directory,
    recipe,
    trivet,
    alerts: receiver.requests,
    bucket,
    /** A program from Debian on a computer in the site's network. */
    client: (file: string) =>
      new Command(path.basename(file), programs(file), { prefix, env, cwd: directory, timeout: 30_000 }),
  };
}

/** Like `until`, with a pause after each failed look, because the waits add up to most of the test's time. */
export function patiently<Result>(expected: string, look: () => Promise<Result>, limitSeconds = 300) {
  const slowly = async (): Promise<Result> => {
    const [outcome] = await Promise.allSettled([look()]);
    if (outcome.status === 'fulfilled' && outcome.value !== false) return outcome.value;
    await pause(1_500);
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  };
  return until(expected, slowly, limitSeconds);
}
