/** Collects all components of an image, in the form that both formats of the bill of materials need. Pure. */
import type { Notice } from '../../../runtime/machine/licenses/notices.ts';
import type { NodePackageFacts } from '../containers/node/list-packages.ts';
import type { NpmPackage } from '../packages/fetch-npm-package.ts';
import { derivedUuid } from '../plan/plan.ts';
import type { PackageFacts, SourcePackage } from './package-facts.ts';

export interface BillComponent {
  /** Unique in the bill. Consists of letters, digits, dots and hyphens. */
  readonly id: string;
  readonly kind: 'operating-system' | 'library' | 'application';
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  /** For components whose advisories are found only by this name. */
  readonly cpe?: string;
  /** Debian files its advisories under the source package. */
  readonly source?: SourcePackage;
  /** The ids of the components that are compiled into this one. */
  readonly parts?: readonly string[];
  /** An SPDX expression. Null when the component has no machine-readable licence. */
  readonly license: string | null;
  /** The checksum of the file in which the component was delivered, if there is one. */
  readonly checksum: { readonly algorithm: 'SHA256' | 'SHA512'; readonly hex: string } | null;
  readonly supplier: { readonly kind: 'Organization' | 'Person'; readonly name: string } | null;
  readonly maintainer: string | null;
  readonly homepage: string | null;
  /** A description of where the component comes from. */
  readonly origin: string;
}

export interface BillInput {
  readonly image: { readonly name: string; readonly version: string; readonly fileName: string };
  /** The digest of the disk image. */
  readonly sha256: string;
  /** The number of Debian's release, such as `13`. */
  readonly release: string;
  readonly packages: readonly PackageFacts[];
  /** The components of the executable. */
  readonly notices: readonly Notice[];
  /** The npm packages with their digests as `sha512-BASE64`. */
  readonly integrities: readonly NpmPackage[];
  /** The npm packages in container images. */
  readonly nodePackages?: readonly NodePackageFacts[];
  readonly builderVersion: string;
  readonly sourceDateEpoch: number;
}

/** A bill of materials, independent of its format. */
export interface Bill {
  readonly input: BillInput;
  /** Derived from the image. */
  readonly uuid: string;
  /** ISO 8601, with seconds. */
  readonly created: string;
  readonly image: BillComponent;
  readonly components: readonly BillComponent[];
}

export function makeBill(input: BillInput): Bill {
  const embedded = new Map(
    input.packages.flatMap(({ builtUsing }) => builtUsing.map((one) => [sourceId(one), one])),
  );
  const components = [
    systemComponent(input.release),
    ...[...embedded.values()].map((source) => embeddedComponent(source, input.release)),
    ...input.packages.map((item) => packageComponent(item, input.release)),
    ...input.notices.map((notice) => noticeComponent(notice, input)),
    ...(input.nodePackages ?? []).map(nodePackageComponent),
  ];
  return {
    input,
    uuid: derivedUuid(`bill of materials ${input.image.fileName} ${input.sha256}`),
    created: new Date(input.sourceDateEpoch * 1000).toISOString().replace('.000', ''),
    image: imageComponent(input),
    components: withUniqueIds(components).sort((a, b) => (a.id < b.id ? -1 : 1)),
  };
}

const unknown = { license: null, checksum: null, supplier: null, maintainer: null, homepage: null };
const debian = { kind: 'Organization', name: 'Debian' } as const;

function imageComponent({ image, sha256 }: BillInput): BillComponent {
  return {
    id: `image-${idText(image.name)}`,
    // Trivy refuses a bill of `firmware`, and would take an `operating-system` for the distribution.
    kind: 'application',
    name: image.fileName,
    version: image.version,
    purl: `pkg:generic/${encode(image.fileName)}@${encode(image.version)}?checksum=sha256:${sha256}`,
    ...unknown,
    checksum: { algorithm: 'SHA256', hex: sha256 },
    origin: 'made by trivet build',
  };
}

/** Scanners choose their advisories by this component. In SPDX, Trivy finds it by the start of its id. */
function systemComponent(release: string): BillComponent {
  return {
    ...unknown,
    id: 'OperatingSystem-debian',
    kind: 'operating-system',
    name: 'debian',
    version: release,
    purl: `pkg:generic/debian@${release}`,
    supplier: debian,
    origin: `Debian GNU/Linux ${release}`,
  };
}

/** Debian builds Go programs from its own, patched packages of each module, so these name the modules. */
function embeddedComponent(source: SourcePackage, release: string): BillComponent {
  return {
    ...unknown,
    ...source,
    id: sourceId(source),
    kind: 'library',
    source,
    purl: debianPurl({ ...source, source }, `arch=source&distro=debian-${release}`),
    supplier: debian,
    origin: 'Debian source package, compiled into another package',
  };
}

function sourceId({ name, version }: SourcePackage): string {
  return `source-${idText(name)}-${idText(version)}`;
}

function packageComponent(item: PackageFacts, release: string): BillComponent {
  const { name, version, architecture, source } = item;
  return {
    id: `deb-${idText(name)}-${idText(version)}`,
    kind: 'library',
    name,
    version,
    purl: debianPurl(item, `arch=${architecture}&distro=debian-${release}`),
    license: item.license,
    checksum: { algorithm: 'SHA256', hex: item.sha256 },
    supplier: debian,
    source,
    parts: [...new Set(item.builtUsing.map(sourceId))],
    maintainer: item.maintainer,
    homepage: item.homepage,
    origin: `Debian package, built from source package ${source.name} ${source.version}`,
  };
}

const cpeNames = new Map([
  ['node', 'nodejs:node.js'],
  ['sqlite', 'sqlite:sqlite'],
]);

function noticeComponent(notice: Notice, input: BillInput): BillComponent {
  const { name, version, license, source } = notice;
  const isNpm = source === 'npm' && name !== 'node';
  const integrity = input.integrities.find(
    (item) => item.name === name && item.version === version,
  )?.integrity;
  return {
    ...unknown,
    id: `${isNpm ? 'npm' : 'part'}-${idText(name)}-${idText(version)}`,
    kind: name === 'trivet' ? 'application' : 'library',
    name,
    version,
    license: license === '' ? null : license,
    purl: purlOf(notice, isNpm),
    ...(cpeNames.has(name) &&
      /^[\d.]+$/.test(version) && { cpe: `cpe:2.3:a:${cpeNames.get(name)}:${version}:*:*:*:*:*:*:*` }),
    ...(source === 'Debian package' && linkedPackage(notice, input.release)),
    checksum: checksumOf(integrity),
    origin: `in the executable /usr/bin/trivet: ${source}`,
  };
}

function nodePackageComponent({ name, version, license, integrity, image }: NodePackageFacts): BillComponent {
  return {
    ...unknown,
    id: `npm-${idText(name)}-${idText(version)}`,
    kind: 'library',
    name,
    version,
    license,
    purl: purlOf({ name, version }, true),
    checksum: checksumOf(integrity),
    origin: `npm package in the container image ${image}`,
  };
}

function checksumOf(integrity = ''): BillComponent['checksum'] {
  const hash = /^sha512-(\S+)/.exec(integrity)?.[1];
  return hash === undefined
    ? null
    : { algorithm: 'SHA512', hex: Buffer.from(hash, 'base64').toString('hex') };
}

/** The executable has the static libraries of glibc and GCC. */
function linkedPackage({ name, version }: Notice, release: string): Pick<BillComponent, 'purl' | 'source'> {
  const source = {
    name: name.replace(/^libc6-dev$/, 'glibc').replace(/^lib(?:gcc|stdc\+\+)-(\d+)-dev$/, 'gcc-$1'),
    version,
  };
  return { source, purl: debianPurl({ name, version, source }, `distro=debian-${release}`) };
}

function debianPurl(
  { name, version, source }: Pick<PackageFacts, 'name' | 'version' | 'source'>,
  qualifiers: string,
): string {
  const upstream =
    source.name === name && source.version === version
      ? ''
      : `&upstream=${encode(`${source.name}@${source.version}`)}`;
  return `pkg:deb/debian/${encode(name)}@${encode(version)}?${qualifiers}${upstream}`;
}

function purlOf({ name, version }: Pick<Notice, 'name' | 'version'>, isNpm: boolean): string {
  const plainVersion = encode(version.replace(/^in /, ''));
  if (isNpm) return `pkg:npm/${name.split('/').map(encode).join('/')}@${plainVersion}`;

  // Node's licence text names no versions for the parts of Node, so they are identified by Node's version.
  if (version.startsWith('in ')) return `pkg:generic/node@${plainVersion}#${encode(name)}`;
  return `pkg:generic/${encode(name)}@${plainVersion}`;
}

/** Encodes a text as the purl specification requires: like a URL, but `:` stays. */
function encode(text: string): string {
  return encodeURIComponent(text).replaceAll('%3A', ':');
}

function idText(text: string): string {
  return text.replace(/[^A-Za-z0-9.-]+/g, '-').replace(/^-+|-+$/g, '');
}

/** Makes the ids unique: appends a number to an id that an earlier component already has. */
function withUniqueIds(components: readonly BillComponent[]): BillComponent[] {
  const seen = new Map<string, number>();
  return components.map((component) => {
    const count = (seen.get(component.id) ?? 0) + 1;
    seen.set(component.id, count);
    return count === 1 ? component : { ...component, id: `${component.id}-${count}` };
  });
}
