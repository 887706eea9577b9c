/** Finds the services on whose images a Dockerfile builds. */
import { readFileSync } from 'node:fs';
import { isReference, parseReference } from '../../../../runtime/kubernetes/node/registries/reference.ts';
import { findDockerfile } from '../../containers/engine/run-engine.ts';
import type { BuildSource } from '../../recipe/images-schema.ts';
import type { ComposeProject } from './load/model.ts';

/**
 * Returns the further contexts of a service's build, by their names. `service:NAME` also stands for an image
 * that the Dockerfile names and another service builds, of which the engine may have an old version.
 */
export function contextsOf(
  { services }: ComposeProject,
  key: string,
  build: BuildSource,
): ReadonlyMap<string, string> {
  const steps = build.dockerfileInline ?? readFileSync(findDockerfile(build)!, 'utf8');
  const lines = steps.match(/^\s*(FROM|ARG)\s.*|from=[^\s,]+/gim) ?? [];
  const stages = [...steps.matchAll(/^\s*FROM\s.*\sAS\s+(\S+)/gim)].map(([, name]) => name);
  // A variable may supply the tag, so only repositories are compared.
  const repositoryOf = (name: string): string => {
    const { host, repository } = parseReference(name);
    return `${host}/${repository}`;
  };
  const named = [...lines, ...Object.values(build.args ?? {})]
    .flatMap((line) => line.replace(/:?\$\{\w+:?-/g, ' ').match(/[\w./:-]*\w/g) ?? [])
    .filter((word) => isReference(word) && !stages.includes(word))
    .map(repositoryOf);
  const own = services[key]?.image ?? '';
  const built = Object.entries(services).flatMap(([other, { image = '', build: source }]) =>
    source && image !== own && isReference(image) && named.includes(repositoryOf(image))
      ? [[image.replace(/:latest$/, ''), `service:${other}`] as const]
      : [],
  );
  return new Map([...built, ...Object.entries(services[key]?.build?.additional_contexts ?? {})]);
}
