/**
 * Tests that two agents on one machine, one for each architecture, form a cluster. The agent for the foreign
 * architecture runs in an emulator.
 */
import { chmodSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { type ArchitectureName, architectureOf } from '../../../image/base/architecture.ts';
import { sharedExecutable } from '../../../image/builder/binary/testing/shared-executable.ts';
import { hostArchitecture } from '../../../image/builder/tools/tools.ts';
import { until } from '../../testing/until.ts';
import { makeNodes, type TestNode } from './testing/test-cluster.ts';

/**
 * Builds the executable for an architecture. Returns a program that starts the executable on this machine,
 * with an emulator if necessary.
 */
async function programFor(name: ArchitectureName, directory: string): Promise<string> {
  const architecture = architectureOf(name);
  const { file } = await sharedExecutable(architecture);
  if (architecture === hostArchitecture) return file;
  const script = path.join(directory, name);
  writeFileSync(script, `#!/bin/sh\nexec ${architecture.emulator} ${file} "$@"\n`);
  chmodSync(script, 0o755);
  return script;
}

t.test('agents for x86_64 and arm64 share a cluster and open backups', { timeout: 600_000 }, async (t) => {
  const directory = t.testdir({});
  const programs = [await programFor('x86_64', directory), await programFor('arm64', directory)];
  const nodes = await makeNodes(t, {
    size: programs.length,
    expect: programs.length,
    programOf: (index) => programs[index],
    // A long timeout, because one agent is emulated.
    more: { datastore: { heartbeatMilliseconds: 200, electionMilliseconds: 2000 } },
  });
  for (const node of nodes) node.start();
  const [x86, arm] = nodes as [TestNode, TestNode];
  const bothAreMembers = async (): Promise<boolean> => {
    const status = await arm.status();
    return status.leader !== null && status.nodes.filter((node) => node.online).length === 2;
  };
  // An emulated agent may take minutes to start on a busy machine.
  await until('both are members', bothAreMembers, 300);
  t.equal(
    (await x86.status()).clusterId,
    (await arm.status()).clusterId,
    'both agents are in the same cluster',
  );
  await x86.put('from', 'x86_64');
  t.equal(await arm.get('from'), 'x86_64');
  await arm.put('from', 'arm64');
  t.equal(await x86.get('from'), 'arm64');
  // Opening a backup makes a checkpoint in a thread that the core's thread starts, so this also tests nested
  // threads.
  for (const node of nodes) t.match(await node.request('backup.open'), { header: { sizeBytes: Number } });
});
