/**
 * Reads the instance's names from the file `meta-data` of a NoCloud disk. The names are used in messages. The
 * file is YAML, and may have any other fields. Pure.
 */
import { parseDocument } from 'yaml';
import * as z from 'zod';
import type { PlatformData } from './cloud.ts';
import { cleanName } from './collected.ts';
import { text } from './json-answers.ts';

const schema = z.object({ 'instance-id': text, 'local-hostname': text });

export function readNoCloudMetadata(bytes: Uint8Array | null): Pick<PlatformData, 'instanceId' | 'hostname'> {
  const names = schema.safeParse(readYaml(Buffer.from(bytes ?? []).toString('utf8'))).data;
  return { instanceId: cleanName(names?.['instance-id']), hostname: cleanName(names?.['local-hostname']) };
}

/** Ignores syntax errors. Null if the text has no value, for example because an alias has no anchor. */
function readYaml(text: string): unknown {
  try {
    return parseDocument(text, { logLevel: 'silent', uniqueKeys: false }).toJS();
  } catch {
    return null;
  }
}
