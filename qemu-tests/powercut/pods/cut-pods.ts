/**
 * Cuts a machine's power while it pulls an image, starts pods and stops others. After each cut, the test only
 * watches: all applications must return by themselves.
 */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { waitUntil } from '../../../image/local/qemu/lab/wait.ts';
import {
  pagePath,
  pagePattern,
  shopManifest,
} from '../../../runtime/kubernetes/node/local-copy/testing/shop.ts';
import { seededRandom } from '../../../runtime/raft/testing/seeded-random.ts';
import { kubectl } from '../../kubectl-command.ts';
import { openBootedSite } from './booted-site.ts';
import { openLocalSite } from './local-site.ts';
import { openRegistry } from './registry.ts';
import type { Site } from './site.ts';
import { damageManifest, damages, roundManifest, whatIsMissing } from './workload.ts';

export const sites = { local: openLocalSite, booted: openBootedSite };

export interface PodCutOptions {
  readonly site: keyof typeof sites;
  readonly directory: string;
  readonly cuts: number;
  readonly seed: number;
  readonly say: (line: string) => void;
}

/** The share of the cuts that are followed by another one before the applications have returned. */
const repeatedShare = 0.25;
const roundsPerDamage = 8;

/** Returns the seconds from each power-on until all applications ran. Rejects if they do not return. */
export async function cutPods({
  directory,
  cuts,
  seed,
  say,
  ...options
}: PodCutOptions): Promise<readonly number[]> {
  const random = seededRandom(seed);
  using registry = openRegistry(path.join(directory, 'registry'));
  await using site = await sites[options.site](directory, registry.server);
  await apply(site, shopManifest(site.registry, 'any') + roundManifest(site.registry, 0));
  const page = await untilInOrder(site, 0, 0);
  // From now on, the shop runs only if the node keeps its image.
  registry.withdraw('shop');
  await apply(site, roundManifest(site.registry, 1));
  const startMilliseconds = Date.now();
  await untilInOrder(site, 1, 0);
  const roundMilliseconds = Date.now() - startMilliseconds;
  const returns: number[] = [];
  let [done, cutMilliseconds] = [0, 0];
  const cutWithin = async (limitMilliseconds: number, during: string): Promise<void> => {
    const delayMilliseconds = Math.round(random() * limitMilliseconds);
    await pause(delayMilliseconds);
    done += 1;
    say(
      `cut ${done} of ${cuts}: ${delayMilliseconds} ms into ${during}${registry.isSendingLayer() ? ', during a download' : ''}`,
    );
    await site.cutPower();
    cutMilliseconds = Date.now();
    await site.powerOn();
  };
  for (let round = 2; done < cuts; round += 1) {
    // The first damage comes early, so that short runs have one too.
    const damage =
      round % roundsPerDamage === 3
        ? damages[Math.floor(round / roundsPerDamage) % damages.length]
        : undefined;
    if (damage !== undefined) {
      say(`  replacing ${damage[0]} by ${damage[1]} zeros`);
      await apply(site, damageManifest(site.registry, round - 1, damage));
      await untilInOrder(site, round - 1, cutMilliseconds);
    }
    const sinceMilliseconds = Date.now();
    await apply(site, roundManifest(site.registry, round));
    await cutWithin(roundMilliseconds, 'a rollout');
    while (done < cuts && returns.length > 0 && random() < repeatedShare)
      await cutWithin(Math.min(...returns) * 1000, 'the recovery');
    if ((await untilInOrder(site, round, cutMilliseconds)) !== page)
      throw new Error('the PVC has lost its data');
    returns.push((Date.now() - cutMilliseconds) / 1000);
    say(`  all applications ran after ${returns.at(-1)?.toFixed(1)} s`);
    if (damage !== undefined) await untilRepairEvent(site, sinceMilliseconds);
  }
  return returns;
}

async function apply(site: Site, manifest: string): Promise<void> {
  const file = path.join(path.dirname(site.kubeconfig), 'manifest.yaml');
  writeFileSync(file, manifest);
  await waitUntil({ ...site, what: 'the manifest is applied' }, () =>
    kubectl(site.kubeconfig, ['apply', '--server-side', '--validate=false', '-f', file]),
  );
}

/** Returns the shop's page. */
function untilInOrder(site: Site, round: number, sinceMilliseconds: number): Promise<string> {
  return waitUntil({ ...site, what: 'all applications run' }, async () => {
    const missing = whatIsMissing(await list(site, 'pods,jobs'), round, sinceMilliseconds);
    if (missing !== '') throw new Error(missing);
    // Busybox sends the headers of a script without carriage returns.
    const options = { insecureHTTPParser: true, signal: AbortSignal.timeout(15_000) };
    const request = http.get(`http://127.0.0.1:${site.pagePort}${pagePath}`, options).on('error', () => {});
    const page = (await text((await once(request, 'response'))[0])).trim();
    if (pagePattern.test(page)) return page;
    throw new Error(`the page is ${JSON.stringify(page)}`);
  });
}

async function untilRepairEvent(site: Site, sinceMilliseconds: number): Promise<void> {
  await waitUntil({ ...site, what: 'an event reports the repair' }, async () => {
    const events = await list<{ message: string; lastTimestamp: string }>(
      site,
      'events',
      '--field-selector=reason=EngineRepaired',
    );
    return (
      events.find(
        ({ message, lastTimestamp }) =>
          message.includes('discarded') && Date.parse(lastTimestamp) > sinceMilliseconds,
      ) ?? null
    );
  });
}

async function list<Item>({ kubeconfig }: Site, ...words: string[]): Promise<readonly Item[]> {
  return JSON.parse(await kubectl(kubeconfig, ['get', ...words, '-o', 'json', '--request-timeout=30s']))
    .items;
}
