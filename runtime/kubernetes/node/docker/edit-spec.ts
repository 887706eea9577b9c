/**
 * Changes what CRI has no field for in containerd's record of a container. Call these functions between the
 * creation of the container and its start.
 */
import type { ContainerRules } from '../../api/docker-rules.ts';
import { parseJson, stringifyJson } from '../../api/schemas/json-text.ts';
import { withClient } from '../engine/containerd-api.ts';

type OciSpec = {
  readonly process: { readonly args: readonly string[] };
  readonly mounts: readonly { readonly source?: string }[];
};

const unlimited = 2n ** 64n - 1n;
/** The kernel refuses more open files, unless the machine has raised `fs.nr_open`. */
const maxFiles = 1_048_576;

export function setUlimits(
  socket: string,
  id: string,
  ulimits: NonNullable<ContainerRules['ulimits']>,
): Promise<void> {
  const rlimits = Object.entries(ulimits).map(([name, { soft = -1, hard = -1 } = {}]) => {
    const amountOf = (given: number) => {
      if (name === 'nofile') return given < 0 ? maxFiles : Math.min(given, maxFiles);
      return given < 0 ? unlimited : given;
    };
    return { type: `RLIMIT_${name.toUpperCase()}`, soft: amountOf(soft), hard: amountOf(hard) };
  });
  return editSpec(socket, id, ({ process }) => ({ process: { ...process, rlimits } }));
}

/** Lets another program start the container's own, which only the engine has put together from the image. */
export function startThrough(socket: string, id: string, program: string): Promise<void> {
  return editSpec(socket, id, ({ process }) => ({
    process: { ...process, args: [program, '--gate', ...process.args] },
  }));
}

/**
 * The engine gives each run a new folder for an image's `VOLUME` that the pod does not mount. Without that
 * folder, the files go to the container's own layer, which a restart keeps.
 */
export function dropImageVolumes(socket: string, id: string): Promise<void> {
  return editSpec(socket, id, ({ mounts }) => ({
    mounts: mounts.filter(({ source }) => !source?.includes(`/containers/${id}/volumes/`)),
  }));
}

function editSpec(socket: string, id: string, change: (spec: OciSpec) => object): Promise<void> {
  return withClient(socket, async (api) => {
    const { typeUrl, value } = (await api.call('getContainer', { id })).container!.spec!;
    const spec = parseJson(Buffer.from(value).toString()) as OciSpec;
    const changed = Buffer.from(stringifyJson({ ...spec, ...change(spec) }));
    const container = { id, spec: { typeUrl, value: changed } };
    await api.call('updateContainer', { container, updateMask: { paths: ['spec'] } });
  });
}
