/**
 * The profiles of the scheduler (`runtime/kubernetes/scheduler/`). The fields are those of Kubernetes'
 * KubeSchedulerConfiguration, so that its `profiles` can be copied. The schema sets no defaults inside a
 * profile, because profiles from the cluster's settings are used as written, without defaults.
 */
import * as z from 'zod';

const filterPlugins = [
  'NodeUnschedulable',
  'TaintToleration',
  'NodeAffinity',
  'NodePorts',
  'NodeResourcesFit',
  'VolumeRestrictions',
  'NodeVolumeLimits',
  'VolumeBinding',
  'VolumeZone',
  'PodTopologySpread',
  'InterPodAffinity',
] as const;
const scorePlugins = [
  'TaintToleration',
  'NodeAffinity',
  'NodeResourcesFit',
  'PodTopologySpread',
  'InterPodAffinity',
  'NodeResourcesBalancedAllocation',
  'ImageLocality',
] as const;
const postFilterPlugins = ['DefaultPreemption'] as const;
const allPlugins = [...new Set([...filterPlugins, ...scorePlugins, ...postFilterPlugins])];

export type PluginName = (typeof allPlugins)[number];

const weight = z.int().min(1).max(100);
const percentage = z.int().min(0).max(100);
const name = z.string().min(1, 'must not be empty').max(317);

function pluginSet(names: readonly PluginName[]) {
  return z
    .strictObject({
      enabled: z.array(z.strictObject({ name: z.enum(names), weight: weight.optional() })).optional(),
      disabled: z.array(z.strictObject({ name: z.enum([...names, '*']) })).optional(),
    })
    .optional();
}

const pluginsSchema = z.strictObject({
  multiPoint: pluginSet(allPlugins),
  preFilter: pluginSet(filterPlugins),
  filter: pluginSet(filterPlugins),
  postFilter: pluginSet(postFilterPlugins),
  preScore: pluginSet(scorePlugins),
  score: pluginSet(scorePlugins),
});

const requirementSchema = z
  .strictObject({
    key: name,
    operator: z.enum(['In', 'NotIn', 'Exists', 'DoesNotExist', 'Gt', 'Lt']),
    values: z.array(z.string()).optional(),
  })
  .superRefine(({ operator, values = [] }, context) => {
    const refuse = (message: string): void => context.addIssue({ code: 'custom', path: ['values'], message });
    if ((operator === 'In' || operator === 'NotIn') && values.length === 0)
      refuse(`must have at least one value for the operator ${operator}`);
    if ((operator === 'Exists' || operator === 'DoesNotExist') && values.length > 0)
      refuse(`must be left out for the operator ${operator}`);
    if ((operator === 'Gt' || operator === 'Lt') && !/^-?\d{1,18}$/.test(values.join()))
      refuse(`must be one whole number in quotes for the operator ${operator}, such as ["4"]`);
  });

const termSchema = z
  .strictObject({
    matchExpressions: z.array(requirementSchema).optional(),
    matchFields: z
      .array(
        z.strictObject({
          key: z.literal('metadata.name'),
          operator: z.enum(['In', 'NotIn']),
          values: z.array(name).length(1, 'must have exactly one name of a node'),
        }),
      )
      .optional(),
  })
  .refine(
    ({ matchExpressions = [], matchFields = [] }) => matchExpressions.length + matchFields.length > 0,
    'selects no node: add matchExpressions or matchFields',
  );

const affinitySchema = z.strictObject({
  requiredDuringSchedulingIgnoredDuringExecution: z
    .strictObject({ nodeSelectorTerms: z.array(termSchema).min(1, 'must have at least one term') })
    .optional(),
  preferredDuringSchedulingIgnoredDuringExecution: z
    .array(z.strictObject({ weight, preference: termSchema }))
    .optional(),
});

const resourcesSchema = z
  .array(z.strictObject({ name, weight: weight.optional() }))
  .min(1, 'must have at least one resource, such as { name: cpu }');

const shapeSchema = z
  .array(z.strictObject({ utilization: percentage, score: z.int().min(0).max(10) }))
  .min(1, 'must have at least one point, such as { utilization: 100, score: 10 }')
  .refine(
    (points) =>
      points.every(({ utilization }, index) => utilization > (points[index - 1]?.utilization ?? -1)),
    'must be sorted by utilization, with each utilization only once',
  );

const strategySchema = z
  .strictObject({
    type: z.enum(['LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio']),
    resources: resourcesSchema.optional(),
    requestedToCapacityRatio: z.strictObject({ shape: shapeSchema }).optional(),
  })
  .refine(
    (one) => (one.type === 'RequestedToCapacityRatio') === (one.requestedToCapacityRatio !== undefined),
    {
      path: ['requestedToCapacityRatio'],
      message: 'must be set for the type RequestedToCapacityRatio, and left out for the other types',
    },
  );

const policy = z.enum(['Honor', 'Ignore']).optional();
const constraintSchema = z.strictObject({
  maxSkew: z.int().min(1),
  topologyKey: name,
  whenUnsatisfiable: z.enum(['DoNotSchedule', 'ScheduleAnyway']),
  minDomains: z.int().min(1).optional(),
  nodeAffinityPolicy: policy,
  nodeTaintsPolicy: policy,
});

/** The arguments of all plugins. `argumentsOf` says which arguments each plugin accepts. */
const argumentsSchema = z.strictObject({
  apiVersion: z.literal('kubescheduler.config.k8s.io/v1').optional(),
  kind: z.string().optional(),
  scoringStrategy: strategySchema.optional(),
  ignoredResources: z.array(name).optional(),
  ignoredResourceGroups: z
    .array(z.string().regex(/^[^/]+$/, 'must be the part of a name before the slash, such as example.com'))
    .optional(),
  resources: resourcesSchema.optional(),
  addedAffinity: affinitySchema.optional(),
  defaultingType: z.enum(['System', 'List']).optional(),
  defaultConstraints: z.array(constraintSchema).optional(),
  hardPodAffinityWeight: percentage.optional(),
  ignorePreferredTermsOfExistingPods: z.boolean().optional(),
});

export type PluginArguments = z.infer<typeof argumentsSchema>;

const argumentsOf = {
  NodeResourcesFit: ['scoringStrategy', 'ignoredResources', 'ignoredResourceGroups'],
  NodeResourcesBalancedAllocation: ['resources'],
  NodeAffinity: ['addedAffinity'],
  PodTopologySpread: ['defaultingType', 'defaultConstraints'],
  InterPodAffinity: ['hardPodAffinityWeight', 'ignorePreferredTermsOfExistingPods'],
} as const;

const pluginConfigSchema = z
  .strictObject({
    name: z.enum(Object.keys(argumentsOf) as readonly (keyof typeof argumentsOf)[]),
    args: argumentsSchema,
  })
  .superRefine(({ name: plugin, args: { apiVersion: _, kind: __, ...args } }, context) => {
    const refuse = (field: string, message: string): void =>
      context.addIssue({ code: 'custom', path: ['args', field], message });
    const own: readonly string[] = argumentsOf[plugin];
    for (const field of Object.keys(args).filter((one) => !own.includes(one)))
      refuse(field, `is not an argument of ${plugin}, which has ${own.join(', ')}`);
    if ((args.defaultConstraints ?? []).length > 0 && args.defaultingType !== 'List')
      refuse('defaultingType', 'must be List, so that defaultConstraints replace the built-in constraints');
  });

const profileSchema = z.strictObject({
  schedulerName: z
    .string()
    .regex(
      /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/,
      'must be 1 to 63 lower-case letters, digits, dots or hyphens, such as bin-packing',
    )
    .optional()
    .describe('Pods choose the profile by this name in `spec.schedulerName`. Default: `default-scheduler`.'),
  percentageOfNodesToScore: percentage
    .optional()
    .describe('Replaces `scheduler.percentageOfNodesToScore` for this profile.'),
  plugins: pluginsSchema.optional().describe('The plugins that are disabled, and the weights of scores.'),
  pluginConfig: z
    .array(pluginConfigSchema)
    .superRefine((all, context) => refuseRepeated(context, 'name', all, (one) => one.name))
    .optional()
    .describe('The arguments of plugins, each with `name` and `args`.'),
});

export type ProfileSettings = z.infer<typeof profileSchema>;

export const defaultSchedulerName = 'default-scheduler';

export const schedulerSchema = z.strictObject({
  percentageOfNodesToScore: percentage
    .default(0)
    .describe(
      'The scheduler stops searching once the pod fits on this percentage of all nodes, and on at least 100 nodes. The value 0 means 50 %, or less in large clusters.',
    ),
  profiles: z
    .array(profileSchema)
    .max(20, 'must have at most 20 profiles')
    .superRefine((all, context) =>
      refuseRepeated(context, 'schedulerName', all, (one) => one.schedulerName ?? defaultSchedulerName),
    )
    .default([])
    .describe(
      'Profiles as in a KubeSchedulerConfiguration. The profile `default-scheduler` exists even if it is not listed.',
    ),
});

export type SchedulerSettings = z.infer<typeof schedulerSchema>;

function refuseRepeated<Item>(
  context: z.RefinementCtx,
  field: string,
  items: readonly Item[],
  nameOf: (item: Item) => string,
): void {
  const names = items.map(nameOf);
  for (const [index, one] of names.entries()) {
    if (names.indexOf(one) === index) continue;
    const message = `${one} is listed twice: join the two entries, or change one name`;
    context.addIssue({ code: 'custom', path: [index, field], message });
  }
}
