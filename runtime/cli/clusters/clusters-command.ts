/** `trivet clusters`: lists the clusters that commands find by themselves, chooses one, or forgets a site. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { reachableMembers } from '../../cluster/operator/forwarded-port.ts';
import { KnownClusters } from '../../cluster/operator/known-clusters.ts';
import { alignColumns } from '../align-columns.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { type Candidates, keysOfSite, preferenceFile, readCandidates } from './candidates.ts';
import { chooseCluster, defaultCluster } from './choose-cluster.ts';

/** @param override what commands use before any of these clusters; null if there is nothing */
export function clustersCommand(input: Input, override: string | null): void {
  const [operation = 'list', name] = input.args;
  const read = (): Candidates => readCandidates(input.text('keys'));
  if (operation === 'use' && name !== undefined) use(read(), name);
  else if (operation === 'forget' && name !== undefined) forget(read(), name);
  else if (operation !== 'list' || name !== undefined)
    throw usageError('Usage: trivet clusters [list | use NAME | forget NAME]');
  if (override !== null) process.stderr.write(`trivet: commands use ${override} first.\n`);
  list(read(), input);
}

function use(candidates: Candidates, name: string): void {
  chooseCluster(candidates, name, true);
  mkdirSync(candidates.keys, { recursive: true, mode: 0o700 });
  writeFileSync(preferenceFile(candidates.keys), `${name}\n`);
  if (defaultCluster({ ...candidates, preferred: name }) !== name)
    process.stderr.write(`trivet: ${name} becomes the default when no local cluster runs.\n`);
}

function forget(candidates: Candidates, name: string): void {
  chooseCluster(candidates, name, true);
  if (!candidates.sites.includes(name))
    throw usageError(
      `${name} runs on this computer: end it with "trivet down", or with Ctrl-C in "trivet boot".`,
    );
  rmSync(new KnownClusters(keysOfSite(candidates, name)).fileOf(name));
  if (candidates.preferred === name) rmSync(preferenceFile(candidates.keys));
}

function list(candidates: Candidates, input: Input): void {
  const clusters = [
    ...candidates.running.map(({ name, machines }) => ({
      name,
      kind: 'local',
      addresses: machines.flatMap(({ ports }) => (ports ? `127.0.0.1:${ports.peerPort}` : [])),
    })),
    ...candidates.allKeys
      .flatMap((keys) => new KnownClusters(keys).list())
      .map(({ name, servers, members = [] }) => ({
        name,
        kind: 'site',
        addresses: [...new Set([...reachableMembers({ members, servers }), ...servers])],
      })),
  ].map((cluster) => ({ ...cluster, isDefault: cluster.name === defaultCluster(candidates) }));
  const rows = clusters.map((one) => [
    one.name,
    one.kind,
    one.isDefault ? 'yes' : '',
    one.addresses.join(', '),
  ]);
  const none = 'No cluster is known. Start one with "trivet up", or use: trivet status --server ADDRESS';
  const header = ['NAME', 'KIND', 'DEFAULT', 'ADDRESSES'];
  print(input, clusters, rows.length > 0 ? alignColumns([header, ...rows]) : [none]);
}
