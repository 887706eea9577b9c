/** `pods/resize` changes the processor time and memory of a running pod. (pkg/registry/core/pod) Pure. */
import type { Container, Pod, PodSpec } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import type { FieldError } from '../../../../api/status.ts';
import type { Part } from '../../../handlers/served-kind.ts';
import { forbiddenField, invalidValue } from '../../field-errors.ts';
import { inList, isSame, when } from '../../meta/field-checks.ts';
import { annotationsOf, checkPod, podSpecOf } from './check-pod.ts';
import { isResizable } from './pod-resources.ts';
import { mirrorAnnotation } from './profile-annotations.ts';
import { qosClassOf } from './qos-class.ts';

const containerLists = ['containers', 'initContainers'] as const;
const amountLists = ['requests', 'limits'] as const;

export const podResize: Part = {
  writesOnly: [
    'spec.resources',
    ...containerLists.flatMap((list) => [`spec.${list}.*.resources`, `spec.${list}.*.resizePolicy`]),
  ],
  take: (sent, old) => ({ ...old, spec: withSizes(podSpecOf(old), podSpecOf(sent)) }),
  check: (next, old) => {
    if (Object.hasOwn(annotationsOf(old), mirrorAnnotation))
      return [forbiddenField('[]', 'static pods cannot be resized')];
    const [after, before] = [podSpecOf(next), podSpecOf(old)];
    const misplaced = checkOrder(after, before);
    if (misplaced.length > 0) return misplaced;
    const running = (old as Pod).status?.containerStatuses?.find(({ state }) => state?.running);
    return [
      ...checkPod(next),
      ...when(
        qosClassOf(after) !== qosClassOf(before),
        invalidValue('spec', qosClassOf(before), 'Pod QOS Class may not change as a result of resizing'),
      ),
      // Nodes that can resize report the actual resources of their containers.
      ...when(
        running !== undefined && running.resources === undefined,
        forbiddenField('spec', 'Pod running on node without support for resize'),
      ),
      ...checkNoneRemoved(after, before, 'spec', 'pod-level resource'),
      ...containerLists.flatMap((list) =>
        inList(after[list], `spec.${list}`, (one, at, index) =>
          checkNoneRemoved(one, before[list]![index]!, at, 'resource'),
        ),
      ),
      ...when(
        !isSame(fixedPartOfPod(after), fixedPartOfPod(before)),
        forbiddenField('spec', 'only cpu and memory resources are mutable'),
      ),
    ];
  },
};

/** The sent spec is not normalized yet. A list that does not match is passed on, so that it is refused. */
function withSizes(old: PodSpec, sent: PodSpec): PodSpec {
  const resized = (list: (typeof containerLists)[number]) => {
    const given: unknown = sent[list];
    if (!Array.isArray(given)) return given;
    return given.map((one: Container | null, index) => {
      const before = old[list]?.[index];
      return one && one.name === before?.name
        ? { ...before, resources: one.resources, resizePolicy: one.resizePolicy }
        : one;
    });
  };
  return {
    ...old,
    resources: sent.resources,
    containers: resized('containers'),
    initContainers: resized('initContainers'),
  } as PodSpec;
}

function checkOrder(next: PodSpec, old: PodSpec): readonly FieldError[] {
  return containerLists.flatMap((list) => {
    const [after, before] = [next[list] ?? [], old[list] ?? []];
    if (after.length !== before.length)
      return [forbiddenField(`spec.${list}`, `${list} may not be added or removed on resize`)];
    return inList(after, `spec.${list}`, ({ name }, at, index) =>
      when(
        name !== before[index]?.name,
        forbiddenField(`${at}.name`, `${list} may not be renamed or reordered on resize`),
      ),
    );
  });
}

type Sized = Pick<Container, 'resources' | 'resizePolicy'>;

function checkNoneRemoved(next: Sized, old: Sized, field: string, subject: string): readonly FieldError[] {
  return amountLists
    .filter((list) =>
      Object.keys(old.resources?.[list] ?? {}).some((name) => !next.resources?.[list]?.[name]),
    )
    .map((list) => forbiddenField(`${field}.resources.${list}`, `${subject} ${list} cannot be removed`));
}

/** Includes all other fields, because a webhook can change them after `take`. */
function fixedPartOfPod({ containers, initContainers = [], ...others }: PodSpec): unknown {
  return [others, ...containers, ...initContainers].map(fixedPart);
}

function fixedPart({ resources, resizePolicy: _, ...others }: Sized): unknown {
  const fixed = amountLists.map((list) =>
    Object.fromEntries(Object.entries(resources?.[list] ?? {}).filter(([name]) => !isResizable(name))),
  );
  return [others, fixed];
}
