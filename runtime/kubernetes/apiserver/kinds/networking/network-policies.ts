/** Network policies. (pkg/apis/networking, pkg/registry/networking/networkpolicy) Pure. */
import { readRange } from '../../../../base/ip-address.ts';
import type {
  IPBlock,
  NetworkPolicy,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  NetworkPolicySpec,
} from '../../../api/schemas/generated/types/api-networking-v1.ts';
import type { FieldError } from '../../../api/status.ts';
import { forbiddenField, invalidValue, required } from '../field-errors.ts';
import { kindStrategy } from '../kind.ts';
import { checkRangeOfAddresses, warnOfRange } from '../meta/addresses.ts';
import { checkFilled, checkOptionalOneOf, inList, when } from '../meta/field-checks.ts';
import { checkLabelSelector } from '../meta/label-selector.ts';
import { checkPortOrName } from '../meta/names.ts';
import { each, withChanged } from '../meta/set-defaults.ts';

const directions = ['Ingress', 'Egress'];

export const networkPolicies = kindStrategy<NetworkPolicy>({
  countsGenerations: true,
  setDefaults: (object) => withChanged(object, { spec: setSpecDefaults }),
  check: ({ spec }) => (spec ? checkSpec(spec) : []),
  warn: ({ spec }) => [
    ...(spec?.ingress ?? []).flatMap(({ from }, index) => warnOfPeers(from, `spec.ingress[${index}].from`)),
    ...(spec?.egress ?? []).flatMap(({ to }, index) => warnOfPeers(to, `spec.egress[${index}].to`)),
  ],
});

function setSpecDefaults(spec: NetworkPolicySpec): NetworkPolicySpec {
  const ports = each<NetworkPolicyPort>((port) => ({ ...port, protocol: port.protocol ?? 'TCP' }));
  const filled = withChanged<NetworkPolicySpec>(spec, {
    ingress: each((rule) => withChanged(rule, { ports })),
    egress: each((rule) => withChanged(rule, { ports })),
  });
  if ((spec.policyTypes ?? []).length > 0) return filled;
  const hasEgress = (spec.egress ?? []).length > 0;
  return { ...filled, policyTypes: hasEgress ? directions : ['Ingress'] };
}

function checkSpec({ podSelector, ingress, egress, policyTypes }: NetworkPolicySpec): FieldError[] {
  return [
    ...checkLabelSelector(podSelector, 'spec.podSelector'),
    ...inList(ingress, 'spec.ingress', ({ ports, from }, field) => [
      ...inList(ports, `${field}.ports`, checkPort),
      ...inList(from, `${field}.from`, checkPeer),
    ]),
    ...inList(egress, 'spec.egress', ({ ports, to }, field) => [
      ...inList(ports, `${field}.ports`, checkPort),
      ...inList(to, `${field}.to`, checkPeer),
    ]),
    ...checkDirections(policyTypes ?? [], 'spec.policyTypes'),
  ];
}

function checkDirections(types: readonly string[], field: string): readonly FieldError[] {
  if (types.length > directions.length)
    return [invalidValue(field, types, 'may not specify more than two policyTypes')];
  return inList(types, field, (type, at) => checkOptionalOneOf(type, at, directions));
}

function checkPort({ protocol, port, endPort }: NetworkPolicyPort, field: string): FieldError[] {
  const [at, end] = [`${field}.port`, `${field}.endPort`];
  const hasEnd = endPort !== undefined && endPort !== null;
  const hasPort = port !== undefined && port !== null;
  const wrongEnd = (why: string): FieldError => invalidValue(end, endPort, why);
  return [
    ...checkOptionalOneOf(protocol, `${field}.protocol`, ['TCP', 'UDP', 'SCTP']),
    ...when(hasEnd && typeof port === 'string', wrongEnd('may not be specified when `port` is non-numeric')),
    ...(hasPort ? checkPortOrName(port, at) : []),
    ...when(
      hasEnd && typeof port === 'number' && endPort < port,
      wrongEnd('must be greater than or equal to `port`'),
    ),
    ...(hasEnd && typeof port === 'number' ? checkPortOrName(endPort, end) : []),
    ...when(hasEnd && !hasPort, wrongEnd('may not be specified when `port` is not specified')),
  ];
}

function checkPeer(
  { podSelector, namespaceSelector, ipBlock }: NetworkPolicyPeer,
  field: string,
): FieldError[] {
  const isNone = !podSelector && !namespaceSelector && !ipBlock;
  const isBoth = Boolean(ipBlock) && Boolean(podSelector || namespaceSelector);
  return [
    ...checkLabelSelector(podSelector, `${field}.podSelector`),
    ...checkLabelSelector(namespaceSelector, `${field}.namespaceSelector`),
    ...(ipBlock ? checkIpBlock(ipBlock, `${field}.ipBlock`) : []),
    ...when(isNone, required(field, 'must specify a peer')),
    ...when(isBoth, forbiddenField(field, 'may not specify both ipBlock and another peer')),
  ];
}

function checkIpBlock({ cidr = '', except }: IPBlock, field: string): readonly FieldError[] {
  if (cidr === '') return checkFilled(cidr, `${field}.cidr`);
  const whole = readRange(cidr);
  const errors = checkRangeOfAddresses(cidr, `${field}.cidr`);
  if (whole === null) return errors;
  const ofExceptions = inList(except, `${field}.except`, (text, at) => {
    const part = readRange(text);
    const isOutside = part !== null && (!isWithin(part, whole) || part.length <= whole.length);
    return [
      ...checkRangeOfAddresses(text, at),
      ...when(isOutside, invalidValue(at, text, 'must be a strict subset of `cidr`')),
    ];
  });
  return [...errors, ...ofExceptions];
}

function warnOfPeers(peers: readonly NetworkPolicyPeer[] | undefined, field: string): readonly string[] {
  return (peers ?? []).flatMap(({ ipBlock }, index) => {
    if (!ipBlock) return [];
    const at = `${field}[${index}].ipBlock`;
    const ofExceptions = (ipBlock.except ?? []).flatMap((range, place) =>
      warnOfRange(range, `${at}.except[${place}]`),
    );
    return [...warnOfRange(ipBlock.cidr, `${at}.cidr`), ...ofExceptions];
  });
}

interface Range {
  readonly family: 4 | 6;
  readonly bits: bigint;
  readonly length: number;
}

/** Whether the address `part.bits` is in the range `whole`. */
function isWithin(part: Range, whole: Range): boolean {
  const width = whole.family === 4 ? 32 : 128;
  // If an IPv4 range is written in IPv6 form, its prefix length is relative to the 128 bits of IPv6.
  const length = whole.family === 4 && whole.length > 32 ? whole.length - 96 : whole.length;
  const hostBits = BigInt(width - length);
  return part.family === whole.family && part.bits >> hostBits === whole.bits >> hostBits;
}
