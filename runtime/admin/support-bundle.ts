/**
 * Collects the information for troubleshooting in one archive, without credentials of machines and people.
 */
import { gzipSync } from 'node:zlib';
import { encodeEntry } from '../base/formats/tar/entry.ts';
import { paddingBytes } from '../base/formats/tar/tar.ts';
import { redact } from '../base/logging/redact.ts';
import { messageOf } from '../base/message-of.ts';
import type { AdminClient } from './client.ts';

interface Part {
  readonly name: string;
  readonly text: string;
}

const logLines = 20_000;
/** The requests whose answers are saved as JSON, by the names of their files. */
const requests = {
  'status.json': 'status',
  'machine.json': 'node.info',
  'configuration.json': 'config.show',
  'system.json': 'update.status',
  'services.json': 'system.services',
} as const;
const logs = {
  'agent.log': { unit: 'agent', lines: logLines },
  'containerd.log': { unit: 'containerd', lines: logLines },
  'system.log': { unit: 'system', lines: logLines },
  'before-last-start.log': { previous: true, lines: logLines },
} as const;

/** The parts of `support.report`, by the names of their files. */
const reports = {
  'pods.jsonl': 'pods',
  'nodes.jsonl': 'nodes',
  'events.jsonl': 'events',
  'disk.txt': 'disk',
  'memory.txt': 'memory',
  'failed-containers.log': 'failures',
} as const;

/** Collects the parts of the archive. If a part is not available, its text says why. */
export async function collectParts(client: AdminClient): Promise<readonly Part[]> {
  const parts: Part[] = [];
  const add = async (name: string, ask: () => Promise<string>): Promise<void> => {
    const text = await ask().catch((error: unknown) => `not available: ${messageOf(error)}\n`);
    parts.push({ name, text: redact(text) });
  };
  for (const [name, method] of Object.entries(requests))
    await add(name, async () => `${JSON.stringify(await client.request(method), null, 2)}\n`);
  for (const [name, params] of Object.entries(logs))
    await add(name, async () => (await client.request('logs', params)).text);
  // Ask at the same time, because each report waits for its time limit if the cluster has no quorum.
  await Promise.all(
    Object.entries(reports).map(([name, part]) =>
      add(name, async () => String(await client.request('support.report', { part }))),
    ),
  );
  return parts;
}

/** @param madeAt in seconds since 1970 */
export function packBundle(directory: string, parts: readonly Part[], madeAt: number): Uint8Array {
  const pieces = parts.flatMap(({ name, text }) => {
    const content = Buffer.from(text);
    const entry = {
      name: `${directory}/${name}`,
      kind: 'file' as const,
      mode: 0o600,
      userId: 0,
      groupId: 0,
      sizeBytes: content.length,
      target: '',
      attributes: new Map<string, Uint8Array>(),
    };
    return [encodeEntry(entry, Math.floor(madeAt)), content, Buffer.alloc(paddingBytes(content.length))];
  });
  // An archive ends with two empty blocks.
  return gzipSync(Buffer.concat([...pieces, Buffer.alloc(1024)]));
}
