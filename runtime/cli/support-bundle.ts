/** `trivet support-bundle`: writes the archive for troubleshooting to a file. */
import { existsSync, writeFileSync } from 'node:fs';
import { type AgentAddress, connectAdmin } from '../admin/client.ts';
import { collectParts, packBundle } from '../admin/support-bundle.ts';
import { messageOf } from '../base/message-of.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

export async function supportBundleCommand(agent: AgentAddress, input: Input): Promise<void> {
  const client = await connectAdmin(agent);
  try {
    const { self } = await client.request('status');
    const time = new Date().toISOString().slice(0, 16).replace(/[-:]/g, '');
    const name = `support-${self.name}-${time}`;
    const target = input.args[0] ?? `${name}.tar.gz`;
    if (existsSync(target) && !input.flag('force'))
      throw usageError(`${target} exists: name another file, or replace it with --force.`);
    writeBundle(target, packBundle(name, await collectParts(client), Date.now() / 1_000));
    process.stdout.write(
      `${target} has the status, configuration, logs and resource use of ${self.name}, and the cluster's pods and events. Secrets were removed; names and addresses were not. Read its failed-containers.log before you pass it on.\n`,
    );
  } finally {
    client.close();
  }
}

function writeBundle(file: string, content: Uint8Array): void {
  try {
    writeFileSync(file, content, { mode: 0o600 });
  } catch (error) {
    throw new CommandError(`${file} cannot be written: ${messageOf(error)}.`);
  }
}
