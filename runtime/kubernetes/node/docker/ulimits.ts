/** Sets a container's ulimits. CRI has no field for them, so they go into containerd's record. */
import type { ContainerRules } from '../../api/docker-rules.ts';
import { parseJson, stringifyJson } from '../../api/schemas/json-text.ts';
import { withClient } from '../engine/containerd-api.ts';

const unlimited = 2n ** 64n - 1n;
/** The kernel refuses more open files, unless the machine has raised `fs.nr_open`. */
const maxFiles = 1_048_576;

/** Call this between the creation of a container and its start. */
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
  return withClient(socket, async (api) => {
    const { typeUrl, value } = (await api.call('getContainer', { id })).container!.spec!;
    const spec = parseJson(Buffer.from(value).toString()) as { readonly process: object };
    const changed = Buffer.from(stringifyJson({ ...spec, process: { ...spec.process, rlimits } }));
    const container = { id, spec: { typeUrl, value: changed } };
    await api.call('updateContainer', { container, updateMask: { paths: ['spec'] } });
  });
}
