/** Microsoft Azure. `azure-ready.ts` tells Azure that the machine has started. */
import * as z from 'zod';
import { type Cloud, linkLocalBase, type PlatformData } from '../cloud.ts';
import { cleanName } from '../collected.ts';
import { parseJson, text } from '../json-answers.ts';
import { MetadataError } from '../metadata-error.ts';
import { askMetadata, type MetadataServer } from '../metadata-http.ts';
import { tagNames } from '../tags.ts';

export const azure: Cloud = {
  title: 'Azure',
  // All machines of Azure have this tag. Other Hyper-V machines do not.
  firmware: [{ chassis_asset_tag: '7783-7084-3265-9085-8269-3286-77' }],
  metadataBase: linkLocalBase,
  ask: askAzure,
};

async function askAzure(server: MetadataServer): Promise<PlatformData> {
  const path = '/metadata/instance/compute?api-version=2021-01-01';
  // The service answers with these status codes while the machine is being created.
  const notYet = [404, 410];
  const compute = await askMetadata(server, { path, headers: { metadata: 'true' }, notYet });
  return readAzureCompute(compute ?? Buffer.alloc(0));
}

const computeSchema = z.object({
  location: text,
  zone: text,
  tagsList: z
    .array(z.object({ name: text, value: text }))
    .default([])
    .catch([]),
  vmId: text,
  name: text,
  userData: z.string().default(''),
  osProfile: z.object({ computerName: text }).optional().catch(undefined),
});

/** Throws `MetadataError`. */
export function readAzureCompute(bytes: Uint8Array): PlatformData {
  const compute = parseJson(computeSchema, bytes, 'Azure metadata: the answer');
  if (!/^[A-Za-z0-9+/\s]*(?:=\s*){0,2}$/.test(compute.userData)) {
    throw new MetadataError('Azure metadata: the user data is not in base64', false);
  }
  // Azure ignores the case of tag names.
  const read = (key: string): string | null =>
    compute.tagsList.find(({ name }) => name?.toLowerCase() === key)?.value ?? null;
  return {
    instanceId: cleanName(compute.vmId),
    hostname: cleanName(compute.osProfile?.computerName ?? compute.name),
    userData: Buffer.from(compute.userData, 'base64'),
    tags: { peers: read(tagNames.peers), cluster: read(tagNames.cluster), zone: zoneOf(compute) },
  };
}

/** Returns the zone's name. It begins with the region, because each region numbers its own zones. */
function zoneOf({ location, zone }: z.infer<typeof computeSchema>): string | null {
  return zone === undefined || zone === '' ? null : `${location ?? ''}-${zone}`;
}
