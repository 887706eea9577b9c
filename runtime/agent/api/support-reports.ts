/** Writes the parts of the support bundle about workloads: pods, nodes, events, disk use and memory use. */

import type { ValidParams } from '../../admin/methods.ts';
import { readDiskSpace } from '../../base/files/disk-space.ts';
import { messageOf } from '../../base/message-of.ts';
import { within } from '../../base/within.ts';
import type { Server } from '../../components/component.ts';
import { containersOf } from '../../components/manifests/objects/workloads.ts';
import { readLastLines } from '../../components/manifests/trial/last-lines.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Event, Node, Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { stringifyJson } from '../../kubernetes/api/schemas/json-text.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { type ResourceName, resources } from '../../kubernetes/client/object-ref.ts';
import { readKernelFile } from '../../kubernetes/node/pressure/kernel-files.ts';
import type { UseReports } from '../../kubernetes/node/pressure/resource-use.ts';
import { mebibytes } from '../../kubernetes/node/pressure/shortage.ts';

export interface SupportSources {
  readonly client: Pick<ApiClient, 'list'>;
  readonly server: Server;
  readonly dataDirectory: string;
  /** Null while this node runs no containers. */
  readonly use: UseReports | null;
}

/** A report is one message of the administration protocol, so a list ends after this many characters. */
const maxCharacters = 2_000_000;
/** The logs of further failed containers are left out. */
const maxFailures = 30;
const pageSize = 100;
/** The API has no quorum, or containerd hangs, just when a bundle is needed. */
const limitMilliseconds = 20_000;

export async function supportReport(
  sources: SupportSources,
  part: ValidParams<'support.report'>['part'],
): Promise<string> {
  const { client, dataDirectory, use } = sources;
  switch (part) {
    case 'pods':
      return await orReason(listLines(client, resources.pods, (pod) => describePod(pod as Pod)));
    case 'nodes':
      return await orReason(listLines(client, resources.nodes, (node) => describeNode(node as Node)));
    case 'events':
      return await orReason(
        listLines(client, resources.events, (event) => describeEvent(event as unknown as Event)),
      );
    case 'failures':
      return await orReason(describeFailures(sources));
    case 'disk':
      return `${describeDisk(dataDirectory)}\n${await orReason(use?.disk())}`;
    case 'memory': {
      const files = ['meminfo', 'loadavg', 'pressure/memory', 'pressure/cpu', 'pressure/io'];
      const texts = files.map((name) => `/proc/${name}:\n${readKernelFile(`/proc/${name}`)}`);
      return [await orReason(use?.memory()), ...texts].join('\n');
    }
  }
}

async function orReason(text = Promise.resolve('This node runs no containers.\n')): Promise<string> {
  const answer = text.catch((error: unknown) => `not available: ${messageOf(error)}\n`);
  return (await within(limitMilliseconds, answer)) ?? 'not available: there was no answer in time\n';
}

async function describeFailures({ client, server }: SupportSources): Promise<string> {
  const failed: { readonly title: string; readonly isReady: boolean; readonly pod: Pod }[] = [];
  let next = '';
  do {
    const page = await client.list({ ...resources.pods, namespace: '' }, { limit: pageSize, continue: next });
    for (const pod of page.items)
      for (const one of containersOf(pod)) {
        if (one.state?.terminated?.exitCode === 0 ? !one.restartCount : one.ready && !one.restartCount)
          continue;
        const { namespace = '', name = '' } = pod.metadata;
        const alone = { metadata: { namespace, name }, status: { containerStatuses: [one] } };
        failed.push({ title: `${namespace}/${name}, container ${one.name}`, isReady: one.ready, pod: alone });
      }
    next = page.continue;
  } while (next !== '');
  // After a power cut, every container has restarted. Those that still fail come first.
  const chosen = failed.sort((a, b) => Number(a.isReady) - Number(b.isReady)).slice(0, maxFailures);
  const texts = chosen.map(
    async ({ title, pod }) => `==> ${title}\n${(await readLastLines(server, [pod])) || '(no output)'}\n\n`,
  );
  return `${(await Promise.all(texts)).join('')}Shown: ${chosen.length} of ${failed.length} containers that fail or have restarted.\n`;
}

async function listLines(
  client: SupportSources['client'],
  resource: ResourceName,
  describe: (object: ApiObject) => object,
): Promise<string> {
  let text = '';
  let next = '';
  do {
    const page = await client.list({ ...resource, namespace: '' }, { limit: pageSize, continue: next });
    for (const item of page.items) {
      const line = `${stringifyJson(describe(item))}\n`;
      if (text.length + line.length > maxCharacters) return `${text}{"truncated":true}\n`;
      text += line;
    }
    next = page.continue;
  } while (next !== '');
  return text;
}

/**
 * Copies only chosen fields. Variables, commands, probes, annotations, options of volumes and the last output
 * of a container may all contain passwords.
 */
function describePod({ metadata = {}, spec = { containers: [] }, status = {} }: Pod): object {
  const { namespace, name, uid, creationTimestamp, deletionTimestamp, ownerReferences } = metadata;
  const { nodeName, priority, restartPolicy, initContainers = [], volumes = [] } = spec;
  const withoutOutput = (key: string, value: object): object =>
    key === 'terminated' ? { ...value, message: undefined } : value;
  return {
    metadata: { namespace, name, uid, creationTimestamp, deletionTimestamp, ownerReferences },
    nodeName,
    priority,
    restartPolicy,
    containers: [...initContainers, ...spec.containers].map(({ name, image, resources }) => ({
      name,
      image,
      resources,
    })),
    volumes: volumes.map(({ name, emptyDir, hostPath, persistentVolumeClaim }) => ({
      name,
      emptyDir,
      hostPath,
      persistentVolumeClaim,
    })),
    status: JSON.parse(stringifyJson(status), withoutOutput),
  };
}

function describeNode({ metadata, spec, status }: Node): object {
  return { name: metadata?.name, labels: metadata?.labels, spec, status };
}

function describeEvent(event: Event): object {
  const { lastTimestamp, eventTime, type, reason = '', count, involvedObject, message = '' } = event;
  // These events quote the command, the address or the output of a probe or hook.
  const isQuoting = /^(Unhealthy|ProbeWarning|Failed\w+Hook)$/.test(reason);
  const shown = isQuoting ? `${/^\w+ probe \w+/.exec(message)?.[0] ?? reason}: (removed)` : message;
  return { time: lastTimestamp ?? eventTime, type, reason, count, involvedObject, message: shown };
}

function describeDisk(directory: string): string {
  const { sizeBytes, freeBytes, reservedBytes, freeInodes } = readDiskSpace(directory);
  return `size: ${mebibytes(sizeBytes)}\nfree: ${mebibytes(freeBytes)}\nof this, only for the system: ${mebibytes(reservedBytes)}\nfree inodes: ${Math.round(freeInodes * 100)} %\n`;
}
