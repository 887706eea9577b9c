/** Finds the Services that select no pod, and the named target ports that no pod has. Pure. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import {
  isSet,
  listAt,
  objectAt,
  stringAt,
  textEntriesAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import {
  type Application,
  chooseAmong,
  externalAnnotation,
  type Finding,
  isDeclaredExternal,
  namespaceOf,
} from './application.ts';
import { itemsAt, type PodTemplate, rootOf } from './pod-templates.ts';

type Selector = readonly (readonly [key: string, value: string])[];

/** Controllers add these labels to their pods. */
const addedLabel =
  /^((statefulset|apps|batch)\.kubernetes\.io\/.*|job-name|(pod-template|controller-revision)-hash)$/;
/** A selector is compared with at most this many pods. A Service that needs more is not checked. */
const maxComparedPods = 200;
const podResources = ['pods', 'deployments', 'statefulsets', 'daemonsets', 'jobs'];

export function checkServices(application: Application): readonly Finding[] {
  const labelled = application.pods.flatMap((pod) =>
    textEntriesAt(pod.metadata.value, 'labels').map((label) => ({ pod, id: idOf(pod.manifest, label) })),
  );
  const byLabel = Map.groupBy(labelled, ({ id }) => id);
  const hasInjector = application.all('MutatingWebhookConfiguration').length > 0;
  return application.all('Service').flatMap((service) => {
    const selector = textEntriesAt(service.object, 'spec', 'selector').filter(
      ([key]) => !addedLabel.test(key),
    );
    const [rarest] = selector
      .map((label) => byLabel.get(idOf(service, label)) ?? [])
      .sort((a, b) => a.length - b.length);
    const isAlias = stringAt(service.object, 'spec', 'type') === 'ExternalName';
    if (
      rarest === undefined ||
      rarest.length > maxComparedPods ||
      isAlias ||
      isDeclaredExternal(service, 'pods')
    )
      return [];
    const pods = rarest
      .map(({ pod }) => pod)
      .filter(({ metadata }) =>
        selector.every(([key, value]) => stringAt(metadata.value, 'labels', key) === value),
      );
    if (pods.length === 0) return reportUnmatched(application, service, selector);
    return checkTargetPorts(service, pods, hasInjector || application.site.isPartial);
  });
}

function idOf(manifest: ParsedManifest, [key, value]: Selector[number]): string {
  return `${namespaceOf(manifest)} ${key}=${value}`;
}

function reportUnmatched(
  application: Application,
  manifest: ParsedManifest,
  selector: Selector,
): readonly Finding[] {
  const namespace = namespaceOf(manifest);
  const hasOperator =
    podResources.some((resource) => application.mayWrite(resource, namespace)) ||
    selector.some(([, value]) => application.isMentioned(namespace, value));
  if (hasOperator || isOfChart(manifest)) return [];
  const labels = selector.map((label) => label.join('=')).join(', ');
  const message = `it selects nothing, because no pod in the namespace ${namespace} has the labels ${labels}: copy them from the pod's template. If its pods come from elsewhere, add the annotation ${externalAnnotation}: "pods".`;
  return [{ manifest, path: ['spec', 'selector'], message, isCertain: false }];
}

/** @param mayGetMore whether a webhook can add containers, or other pods can match */
function checkTargetPorts(
  manifest: ParsedManifest,
  pods: readonly PodTemplate[],
  mayGetMore: boolean,
): readonly Finding[] {
  const declared = pods.flatMap(({ containers }) =>
    containers.flatMap(({ value }) => listAt(value, 'ports')),
  );
  const names = new Set(declared.flatMap((port) => stringAt(port, 'name') || []));
  const ports = itemsAt(rootOf(manifest), 'spec', 'ports');
  const broken = ports
    .map(({ value, path }) => ({ name: stringAt(value, 'targetPort'), path: [...path, 'targetPort'] }))
    .filter(({ name }) => /[a-z]/.test(name) && !names.has(name));
  if (isOfChart(manifest) && broken.length < ports.length) return [];
  return broken.map(({ name, path }) => ({
    manifest,
    path,
    message: `none of its pods has a port with the name ${name}: ${names.size > 0 ? chooseAmong(name, names) : "use the port's number."}`,
    isCertain: !mayGetMore && !isOfChart(manifest),
  }));
}

/** Charts leave Services and ports for optional parts, which their users cannot take out. */
function isOfChart({ object }: ParsedManifest): boolean {
  const labels = objectAt(object, 'metadata', 'labels');
  return (
    isSet(labels, 'helm.sh/chart') ||
    [labels['app.kubernetes.io/managed-by'], labels.heritage].includes('Helm')
  );
}
