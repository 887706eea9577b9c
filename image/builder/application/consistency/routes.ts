/** Finds the Ingresses and routes that lead to a missing Service or port, or lack their certificate. Pure. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import {
  listAt,
  numberAt,
  objectAt,
  stringAt,
} from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import { type Application, chooseAmong, type Finding, namespaceOf } from './application.ts';
import { itemsAt, type Part, partAt, rootOf } from './pod-templates.ts';

interface Backend extends Part {
  readonly manifest: ParsedManifest;
  /** A name or a number; '' if there is none. */
  readonly port: string;
}

const routeKinds = ['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute', 'UDPRoute'];

export function checkRoutes(application: Application): readonly Finding[] {
  const ingresses = application.all('Ingress');
  const backends = [
    ...ingresses.flatMap(backendsOfIngress),
    ...application.all(...routeKinds).flatMap(backendsOfRoute),
  ];
  return [
    ...backends.flatMap((backend) => checkBackend(application, backend)),
    ...ingresses.flatMap((ingress) => checkCertificates(application, ingress)),
  ];
}

function backendsOfIngress(manifest: ParsedManifest): readonly Backend[] {
  const spec = partAt(rootOf(manifest), 'spec');
  const paths = itemsAt(spec, 'rules').flatMap((rule) => itemsAt(rule, 'http', 'paths'));
  return [
    partAt(spec, 'defaultBackend', 'service'),
    ...paths.map((one) => partAt(one, 'backend', 'service')),
  ].map((part) => ({
    ...part,
    manifest,
    port: stringAt(part.value, 'port', 'name') || String(numberAt(part.value, 'port', 'number') || ''),
  }));
}

function backendsOfRoute(manifest: ParsedManifest): readonly Backend[] {
  return itemsAt(rootOf(manifest), 'spec', 'rules')
    .flatMap((rule) => itemsAt(rule, 'backendRefs'))
    .filter(
      ({ value }) => stringAt(value, 'group') === '' && ['', 'Service'].includes(stringAt(value, 'kind')),
    )
    .filter(({ value }) => objectAt(value).weight !== 0)
    .map((part) => ({ ...part, manifest, port: String(numberAt(part.value, 'port') || '') }));
}

function checkBackend(
  application: Application,
  { manifest, value, path, port }: Backend,
): readonly Finding[] {
  const name = stringAt(value, 'name');
  const namespace = stringAt(value, 'namespace') || namespaceOf(manifest);
  if (
    `${namespace}/${name}` === 'default/kubernetes' ||
    (namespace === 'kube-system' && name.startsWith('trivet-'))
  )
    return [];
  const forms = application.find('Service', namespace, name);
  if (forms.length === 0)
    return application.requireObject({ manifest, path: [...path, 'name'], kind: 'Service', name, namespace });
  const offered = forms
    .flatMap(({ object }) => listAt(object, 'spec', 'ports'))
    .flatMap((one) => [String(numberAt(one, 'port')), stringAt(one, 'name')].filter(Boolean));
  const isAlias = forms.some(({ object }) => stringAt(object, 'spec', 'type') === 'ExternalName');
  if (port === '' || isAlias || offered.includes(port)) return [];
  const message = `the Service ${name} has no port ${port}: ${chooseAmong(port, new Set(offered))}`;
  return [{ manifest, path: [...path, 'port'], message, isCertain: true }];
}

function checkCertificates(application: Application, manifest: ParsedManifest): readonly Finding[] {
  const annotations = Object.keys(objectAt(manifest.object, 'metadata', 'annotations'));
  if (
    !application.site.isOff('certificates') ||
    annotations.some((name) => name.startsWith('cert-manager.io/'))
  )
    return [];
  return itemsAt(rootOf(manifest), 'spec', 'tls').flatMap(({ value, path }) =>
    application
      .requireObject({
        manifest,
        path: [...path, 'secretName'],
        kind: 'Secret',
        name: stringAt(value, 'secretName'),
      })
      .map((one) => ({
        ...one,
        message: `${one.message} To get a certificate from Trivet, leave out secretName.`,
      })),
  );
}
