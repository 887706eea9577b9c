/** The rules for the items of a service's `volumes`, `devices`, `secrets` and `configs`. Pure. */
import path from 'node:path';
import {
  fromFields,
  type Node,
  nodeAt,
  refuse,
  scalarNode,
  textAt,
  withDefaults,
  withEntries,
} from '../tree.ts';
import { fileMode, size } from './quantities.ts';
import {
  boolean,
  fields,
  isRelativePath,
  oneOf,
  type Rule,
  resolvePath,
  shortOrLong,
  text,
  textOf,
} from './rules.ts';

const containerPath: Rule = (node, context) => {
  const written = textOf(node, context);
  if (written === '') throw refuse(node.origin, 'is empty: write the path in the container');
  return scalarNode(path.posix.normalize(written).replace(/(?<=.)\/$/, ''), node.origin);
};

const mountFields = fields(
  {
    type: oneOf('bind', 'volume', 'tmpfs', 'image', 'npipe', 'cluster'),
    source: text,
    target: containerPath,
    read_only: boolean,
    bind: fields({ propagation: text, create_host_path: boolean }),
    volume: fields({ nocopy: boolean, subpath: text }),
    tmpfs: fields({ size, mode: fileMode }),
  },
  ['type', 'target'],
);

export const mount: Rule = shortOrLong(expandMount, (written, context) => {
  const node = withEntries(mountFields(written, context), { isRelative: undefined });
  const source = textAt(node, 'source') ?? '';
  if (textAt(node, 'type') !== 'bind') return source === '' ? withEntries(node, { source: undefined }) : node;
  if (source === '') throw refuse(node.origin, 'a bind mount needs a path as "source": add it');
  const { origin } = nodeAt(node, 'source')!;
  return withEntries(node, {
    source: scalarNode(resolvePath(source, context), origin),
    isRelative: scalarNode(isRelativePath(source), origin),
  });
});

/** Expands `[SOURCE:]TARGET[:OPTIONS]`. Compose ignores options that it does not know. */
function expandMount(written: string, { origin }: Node): Node {
  // A single letter before a colon is a drive of Windows.
  const parts = written.split(/(?<!(?:^|:)\p{L}):/u);
  if (parts.length > 3 || parts.includes(''))
    throw refuse(
      origin,
      `write SOURCE:TARGET or SOURCE:TARGET:ro, such as ./data:/data${origin.hasVariables ? '; check the variables' : ''}`,
    );
  const [source, target, flags = ''] = parts.length === 1 ? [undefined, written] : parts;
  const options = flags.split(',');
  const propagation = options.findLast((option) => /^r?(private|shared|slave)$/.test(option));
  const selinux = options.findLast((option) => /^z$/i.test(option));
  const mount = {
    type: /^([./~]|\\\\|\p{L}:)/u.test(source ?? '') ? 'bind' : 'volume',
    source,
    target,
    read_only: options.lastIndexOf('ro') > options.lastIndexOf('rw') || undefined,
    bind: (propagation ?? selinux) === undefined ? undefined : { propagation, selinux },
    volume: options.includes('nocopy') ? { nocopy: true } : undefined,
  };
  return fromFields(mount, origin);
}

const deviceFields = fields({ source: text, target: text, permissions: text }, ['source']);

export const device: Rule = shortOrLong(
  (written, { origin }) => {
    const [source, target, permissions = 'rwm', ...rest] = written.split(':');
    if (rest.length > 0)
      throw refuse(origin, 'this has too many colons: write the device with "source:" and "target:"');
    return fromFields({ source, target: target || source, permissions }, origin);
  },
  (written, context) => {
    const node = deviceFields(written, context);
    return withDefaults(node, { target: textAt(node, 'source') });
  },
);

/** A service's use of a secret or config. */
export const fileUse: Rule = shortOrLong(
  (source, { origin }) => fromFields({ source }, origin),
  fields({ source: text, target: text, uid: text, gid: text, mode: fileMode }, ['source']),
);
