/** Finds the objects that the cluster's API would refuse. */

import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../../runtime/base/message-of.ts';
import { notRendered } from '../../../runtime/components/manifests/read/parse/list-manifests.ts';
import type {
  Manifest,
  ParsedManifest,
} from '../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import { typesFile } from '../../../runtime/kubernetes/api/schemas/generated-files.ts';
import { parseJson } from '../../../runtime/kubernetes/api/schemas/json-text.ts';
import { warningsOfUnused } from '../../../runtime/kubernetes/apiserver/differences/unused-kinds.ts';
import { BuildError } from '../../base/build-error.ts';
import { openCache } from '../../base/cache/cache.ts';
import { findGenerated } from '../generate/generate.ts';
import { type ApiKind, builtInResources, findKind, isDefinition, kindsWith } from './api-kinds.ts';
import type { ApplicationContext } from './context.ts';
import { DryApi, type Refusal } from './dry-api.ts';

const maxMessageLength = 400;

/**
 * @param manifests those with `isChecked` are only context for the others: `context.api` has seen them
 * @param hasAddon by default, the addons are unknown, and count as enabled
 */
export async function checkManifests(
  manifests: readonly (ParsedManifest & { readonly isChecked?: boolean })[],
  context: Pick<ApplicationContext, 'warn' | 'fault'> & { readonly api?: DryApi | null },
  hasAddon: HasAddon = () => true,
): Promise<void> {
  const api = context.api === undefined ? await openApi(context) : context.api;
  if (api === null) return;
  const kinds = kindsWith(manifests.map(({ object }) => object));
  const warningsOf = unusedWarner(
    manifests.map(({ object }) => ({ ...object })),
    hasAddon,
  );
  const rankOf = ({ object }: ParsedManifest): number => (isDefinition(object) ? 0 : 1);
  for (const manifest of manifests
    .filter(({ isChecked }) => !isChecked)
    .sort((a, b) => rankOf(a) - rankOf(b))) {
    const sent = parseJson(JSON.stringify(manifest.object)) as unknown as ApiObject;
    const refusals = await api
      .create(sent, (message) => context.warn(describeRefusal(manifest, { field: '', message })))
      // The server answers an unexpected error with a refusal too. It must not end a build that is not
      // strict.
      .catch((error: unknown) => [{ field: '', message: `the API cannot read it: ${messageOf(error)}` }]);
    for (const refusal of refusals ?? []) context.fault(describeRefusal(manifest, refusal));
    for (const message of await warningsOf(sent))
      context.warn(describeRefusal(manifest, { field: '', message }));
    // If the kind's definition was refused, that is reported already.
    if (refusals !== null || findKind(kinds, manifest.object) !== undefined) continue;
    const { isCertain, message } = explainUnknown(manifest.object, kinds);
    (isCertain ? context.fault : context.warn)(describeRefusal(manifest, { field: 'kind', message }));
  }
}

export async function openApi({ fault }: Pick<ApplicationContext, 'fault'>): Promise<DryApi | null> {
  try {
    return new DryApi(await readFile(path.join(await findGenerated(openCache()), typesFile), 'utf8'));
  } catch (error) {
    if (!(error instanceof BuildError)) throw error;
    fault(`the manifests are not checked, because the API’s schemas cannot be fetched: ${error.message}`);
    return null;
  }
}

/** An unknown custom kind is no certain fault, because an operator or another source may define it. */
function explainUnknown({ apiVersion, kind }: Manifest, kinds: readonly ApiKind[]) {
  const groupOf = (text: string): string => text.split('/').at(-2) ?? '';
  const group = groupOf(apiVersion);
  if (group === 'kustomize.config.k8s.io') return { isCertain: true, message: notRendered.kustomize };
  const isBuiltIn = !group.includes('.') || builtInResources().some((one) => one.group === group);
  const meant = kinds.find(
    (one) =>
      one.kind.toLowerCase() === kind.toLowerCase() && (isBuiltIn || groupOf(one.apiVersion) === group),
  );
  if (!isBuiltIn && meant === undefined)
    return {
      isCertain: false,
      message: `the recipe has no CustomResourceDefinition for ${kind} in ${apiVersion}, so the object is not checked: add one, unless something else installs it`,
    };
  const advice =
    meant === undefined ? 'correct "kind" and "apiVersion"' : `use ${meant.kind} in ${meant.apiVersion}`;
  return { isCertain: true, message: `the API has no ${kind} in ${apiVersion}: ${advice}` };
}

export function describeRefusal({ object, placeOf }: ParsedManifest, { field, message }: Refusal): string {
  const place = placeOf(field.split(/[.[\]]+/).filter((step) => step !== ''));
  const isSecret = object.kind === 'Secret' && /^(data|stringData)/.test(field);
  const text = isSecret ? message.replace(/"(?:[^"\\]|\\.)*"/g, '(hidden)') : message;
  // The middle of a long message is the refused value. The reason is at its end.
  const short =
    text.length > maxMessageLength
      ? `${text.slice(0, maxMessageLength / 2)} … ${text.slice(-maxMessageLength / 2)}`
      : text;
  return [place, `${object.kind} ${object.metadata.name}`, field, short]
    .filter((part) => part !== '')
    .join(': ')
    .replace(/\p{Cc}/gu, ' ');
}

type HasAddon = (name: 'ingress' | 'load-balancer') => boolean;

const ownClass = { apiVersion: 'networking.k8s.io/v1', kind: 'IngressClass', metadata: { name: 'trivet' } };

/** Gives the API's warnings about objects on which nothing acts, for the cluster that a recipe makes. */
function unusedWarner(
  objects: readonly ApiObject[],
  hasAddon: HasAddon,
): (object: ApiObject) => Promise<readonly string[]> {
  const classes = [
    ...objects.filter(({ kind }) => kind === ownClass.kind),
    ...(hasAddon('ingress') ? [ownClass] : []),
  ];
  return (object) =>
    warningsOfUnused(object, {
      hasLoadBalancer: () => hasAddon('load-balancer'),
      get: async (_resource, _namespace, name) => classes.find((one) => one.metadata.name === name) ?? null,
      // No Service has an address before the cluster runs.
      list: async (resource) => (resource === 'ingressClasses' ? classes : []),
    });
}
