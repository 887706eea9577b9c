/** Adds to a service what Docker takes from its image, and Kubernetes does not. */
import path from 'node:path';
import { listAt, objectAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { InspectedImage } from '../../containers/inspect-image.ts';
import type { ComposeService } from './load/model.ts';

export async function withImageSettings(
  service: ComposeService,
  image: InspectedImage,
): Promise<ComposeService> {
  // The image's own user counts too, because it must own the folders that become claims.
  const [user, group] = (service.user ?? image.settings.User)?.split(':') ?? [];
  const account = user && (await numberOf(image, '/etc/passwd', user));
  return {
    ...service,
    ...(account && { user: group ? `${account}:${await numberOf(image, '/etc/group', group)}` : account }),
    ...(service.group_add && {
      group_add: await Promise.all(service.group_add.map((one) => numberOf(image, '/etc/group', one))),
    }),
    ...healthcheckOf(service, image),
    volumes: [
      ...(service.volumes ?? []),
      ...missingVolumes(service, image).map((target) => ({ type: 'volume', target, isOfImage: true })),
    ],
  };
}

/** For a check that pulls no image. Names of accounts are then left out. */
export function withoutAccountNames(service: ComposeService): ComposeService {
  const { user = '', group_add: groups = [] } = service;
  return {
    ...service,
    user: /^[\d:]*$/.test(user) ? user : '',
    group_add: groups.filter((one) => /^\d+$/.test(one)),
  };
}

/** Returns a name that the image lacks unchanged, so that the conversion reports it. */
async function numberOf(image: InspectedImage, file: string, name: string): Promise<string> {
  if (/^\d+$/.test(name)) return name;
  const lines = (await image.readText(file))?.split('\n') ?? [];
  return lines.find((line) => line.startsWith(`${name}:`))?.split(':')[2] ?? name;
}

function healthcheckOf(
  { healthcheck = {} }: ComposeService,
  { settings }: InspectedImage,
): Partial<ComposeService> {
  const test = listAt(settings, 'Healthcheck', 'Test').map(String);
  if (healthcheck.test !== undefined || healthcheck.disable || !test[0]?.startsWith('CMD')) return {};
  const { Interval, Timeout, Retries } = objectAt(settings, 'Healthcheck');
  const [interval, timeout] = [Number(Interval ?? 0) / 1e9, Number(Timeout ?? 0) / 1e9];
  return { healthcheck: { interval, timeout, retries: Number(Retries ?? 0), ...healthcheck, test } };
}

/**
 * Compose keeps the data of an image's `VOLUME`, also when the file does not mention it. A mount of a folder
 * above it does not count: the engine would cover that part with a folder that each restart empties.
 */
function missingVolumes(
  { volumes = [], tmpfs = [] }: ComposeService,
  { settings }: InspectedImage,
): readonly string[] {
  const plain = (text: string) => path.posix.resolve('/', text);
  const mounted = [...volumes.map(({ target }) => target), ...tmpfs.map((one) => one.split(':')[0]!)];
  const declared = new Set(Object.keys(objectAt(settings, 'Volumes')).map(plain));
  return [...declared.difference(new Set(mounted.map(plain)))];
}
