/** Reads the names of container images as pods do, with the defaults of Docker Hub. Pure. */
import { type ImageName, parseImageName } from './endpoints.ts';

export interface Reference extends ImageName {
  /** Null only if there is a digest. */
  readonly tag: string | null;
  readonly digest: string | null;
}

export const digestPattern = /^sha256:[0-9a-f]{64}$/;
const hostPattern = /^(\[[0-9a-f:]+\]|[a-z0-9-]+(\.[a-z0-9-]+)*)(:\d+)?$/i;
const repositoryPattern = /^[a-z0-9]+(([._-]+|\/)[a-z0-9]+)*$/;

export function isReference(text: string): boolean {
  const { host, repository, tag, digest } = parseReference(text);
  return (
    hostPattern.test(host) &&
    URL.canParse(`https://${host}`) &&
    repositoryPattern.test(repository) &&
    (tag === null || /^\w[\w.-]{0,127}$/.test(tag)) &&
    (digest === null || digestPattern.test(digest))
  );
}

export function parseReference(text: string): Reference {
  const [, name = '', digest = null] = /^([^@]*)(?:@(.*))?$/s.exec(text) ?? [];
  const tag = /:([^:/]*)$/.exec(name)?.[1] ?? (digest === null ? 'latest' : null);
  return { ...parseImageName(text), tag, digest };
}

/** The complete name with the tag; with the digest if there is no tag. */
export function completeName(text: string): string {
  const { host, repository, tag, digest } = parseReference(text);
  return `${host}/${repository}${tag === null ? `@${digest}` : `:${tag}`}`;
}

export function nameWithDigest(text: string, digest: string): string {
  const { host, repository } = parseReference(text);
  return `${host}/${repository}@${digest}`;
}
