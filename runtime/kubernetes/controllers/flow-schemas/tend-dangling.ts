/**
 * Writes into the status of a FlowSchema whether its priority level exists.
 * (k8s.io/apiserver/pkg/util/flowcontrol/apf_controller.go, presyncFlowSchemaStatus)
 */

import { timeOf } from '../../../base/clock.ts';
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import type { FlowSchema } from '../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runController } from '../../client/machinery/controller.ts';
import { resources } from '../../client/object-ref.ts';
import { perform, type Write } from '../../client/writes.ts';

export interface ObservedFlowSchema {
  /** Null if the FlowSchema was deleted. */
  readonly schema: ObjectLike<FlowSchema> | null;
  readonly hasLevel: boolean;
  /** As `metav1.Time`. */
  readonly now: string;
}

const type = 'Dangling';

export function planDangling({ schema, hasLevel, now }: ObservedFlowSchema): readonly Write[] {
  if (schema === null || schema.metadata.deletionTimestamp !== undefined) return [];
  const subject = `This FlowSchema references the PriorityLevelConfiguration object named ${JSON.stringify(levelOf(schema))}`;
  const wanted = hasLevel
    ? { status: 'False', reason: 'Found', message: `${subject} and it exists` }
    : { status: 'True', reason: 'NotFound', message: `${subject} but there is no such object` };
  const conditions = schema.status?.conditions ?? [];
  const known = conditions.find((one) => one.type === type);
  const { status, reason, message } = wanted;
  if (known?.status === status && known.reason === reason && known.message === message) return [];
  const others = conditions.filter((one) => one.type !== type);
  const condition = { type, status, lastTransitionTime: now, reason, message };
  const object = { ...schema, status: { ...schema.status, conditions: [...others, condition] } };
  return [{ kind: 'update', of: resources.flowSchemas, object, subresource: 'status' }];
}

/** @param client must be allowed to change FlowSchemas. No controller's default role allows that */
export function runDangling(context: ControllerContext, client: ApiClient): void {
  const { informers, clock } = context;
  const schemas = informers.of(resources.flowSchemas);
  const levels = informers.of(resources.priorityLevels);
  runController(
    {
      name: 'flow schemas',
      sources: [
        { informer: schemas, keysOf: ({ metadata }) => [metadata.name ?? ''] },
        {
          informer: levels,
          keysOf: ({ metadata }) =>
            schemas.lister
              .all()
              .filter((schema) => levelOf(schema) === metadata.name)
              .map((schema) => schema.metadata.name ?? ''),
        },
      ],
      observe: (key): ObservedFlowSchema => {
        const schema = schemas.lister.byKey(key);
        const hasLevel = schema !== null && levels.lister.byKey(levelOf(schema)) !== null;
        return { schema, hasLevel, now: timeOf(clock.wallNow()) };
      },
      plan: planDangling,
      act: (write: Write) => perform(client, write),
    },
    context,
  );
}

function levelOf(schema: ObjectLike<FlowSchema>): string {
  return schema.spec?.priorityLevelConfiguration.name ?? '';
}
