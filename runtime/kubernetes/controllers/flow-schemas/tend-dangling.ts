/**
 * Writes into the status of a FlowSchema whether its priority level exists.
 * (k8s.io/apiserver/pkg/util/flowcontrol/apf_controller.go, presyncFlowSchemaStatus)
 */

import { timeOf } from '../../../base/clock.ts';
import type { ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { FlowSchema } from '../../api/schemas/generated/types/api-flowcontrol-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { statusUpdate, type Write } from '../../client/writes.ts';

export interface ObservedFlowSchema {
  /** Null if the FlowSchema was deleted. */
  readonly schema: ObjectLike<FlowSchema> | null;
  readonly hasLevel: boolean;
  /** As `metav1.Time`. */
  readonly now: string;
}

const type = 'Dangling';

export function planDangling({ schema, hasLevel, now }: ObservedFlowSchema): readonly Write[] {
  if (schema === null || isDeleted(schema)) return [];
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
  const changed = { ...schema.status, conditions: [...others, condition] };
  return [statusUpdate(resources.flowSchemas, schema, changed)];
}

/** @param client must be allowed to change FlowSchemas. No controller's default role allows that */
export function runDangling(context: ControllerContext, client: ApiClient): void {
  const { informers, clock } = context;
  const schemas = informers.of(resources.flowSchemas);
  const levels = informers.of(resources.priorityLevels);
  runWriter(context, client, {
    name: 'flow schemas',
    sources: [
      schemas,
      {
        informer: levels,
        keysOf: ({ metadata }) =>
          schemas.lister
            .all()
            .filter((schema) => levelOf(schema) === metadata.name)
            .map(keyOf),
      },
    ],
    observe: (key): ObservedFlowSchema => {
      const schema = schemas.lister.byKey(key);
      const hasLevel = schema !== null && levels.lister.byKey(levelOf(schema)) !== null;
      return { schema, hasLevel, now: timeOf(clock.wallNow()) };
    },
    plan: planDangling,
  });
}

function levelOf(schema: ObjectLike<FlowSchema>): string {
  return schema.spec?.priorityLevelConfiguration.name ?? '';
}
