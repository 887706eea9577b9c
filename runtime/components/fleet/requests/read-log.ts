/** Answers `trivet fleet logs`. */
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { errorOfStatus } from '../../../kubernetes/client/answers.ts';
import { pathOf, resources } from '../../../kubernetes/client/object-ref.ts';
import { containersOf } from '../../manifests/objects/workloads.ts';
import { readPage } from '../../manifests/trial/read-page.ts';
import { maxAnswerCharacters, type Parameters } from '../format/requests.ts';
import { type Api, findTarget, podSelectorOf, type Shown } from './find-objects.ts';

const defaultTailLines = 200;
/** Further pods of a workload are not considered. */
const maxPods = 200;

export async function readLog(api: Api, parameters: Parameters): Promise<Shown> {
  const pods = await findPods(api, parameters);
  const pod = choosePod(pods);
  const { namespace = '', name = '' } = pod.metadata ?? {};
  const { container = chooseContainer(pod), previous = false, timestamps = false } = parameters;
  const path = pathOf(resources.pods, { namespace, name, subresource: 'log' });
  const source = `This is the container ${container} of the pod ${name}${pods.length > 1 ? `, one of ${pods.length} pods` : ''}.`;
  const wanted = parameters.tail ?? defaultTailLines;
  // The end of a log matters most, so a log that is too long is asked for again with fewer lines.
  for (let tail = wanted; ; tail = Math.ceil(tail / 2)) {
    const query = new URLSearchParams({
      container,
      tailLines: `${tail}`,
      previous: `${previous}`,
      timestamps: `${timestamps}`,
    });
    const { code, text } = await readPage(
      api.server,
      { path, query, signal: api.signal },
      maxAnswerCharacters,
    );
    if (code !== 200)
      throw new Error(text.startsWith('{') ? errorOfStatus(JSON.parse(text)).message : text.trim());
    const fits = Buffer.byteLength(text) < maxAnswerCharacters;
    if (fits)
      return { output: text, text: tail < wanted ? `${source} Only the last ${tail} lines fit.` : source };
    if (tail === 1) return { output: text, text: `${source} Only a part of the last line fits.` };
  }
}

async function findPods(api: Api, parameters: Parameters): Promise<readonly Pod[]> {
  const target = await findTarget(api, parameters);
  const { kind, name, namespace } = target;
  if (name === '') throw new Error('Name a pod or a workload, such as deploy/till.');
  const object = await api.client.get(target);
  if (kind === 'Pod') return [object as Pod];
  const labelSelector = podSelectorOf(object);
  if (labelSelector === '')
    throw new Error(`The ${kind} ${name} has no log: name a pod, a Job or a workload.`);
  const { items } = await api.client.list(
    { ...resources.pods, namespace, labelSelector },
    { limit: maxPods },
  );
  if (items.length === 0)
    throw new Error(`The ${kind} ${name} has no pods: "trivet fleet describe" shows its events.`);
  return items;
}

/** Unlike kubectl, it prefers a pod that fails, because that is the one that an operator is looking for. */
function choosePod(pods: readonly Pod[]): Pod {
  const rank = (pod: Pod): string => {
    const started = containersOf(pod).filter(
      ({ state, lastState }) => !state?.waiting || lastState?.terminated,
    );
    const facts = [
      started.length > 0,
      !pod.metadata?.deletionTimestamp,
      started.some(({ ready, state }) => !ready && state?.terminated?.exitCode !== 0),
    ];
    return `${facts.map(Number).join('')} ${pod.metadata?.creationTimestamp}`;
  };
  return pods.reduce((best, pod) => (rank(pod) > rank(best) ? pod : best));
}

/** While an init container holds up the pod, no other container has a log. */
function chooseContainer({ metadata, spec, status }: Pod): string {
  const blocking =
    status?.phase === 'Pending' && status.initContainerStatuses?.find(({ ready }) => !ready)?.name;
  const named = metadata?.annotations?.['kubectl.kubernetes.io/default-container'];
  return blocking || named || (spec?.containers[0]?.name ?? '');
}
