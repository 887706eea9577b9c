/**
 * The parsers for `parsers.test.ts`. HTTP/2, Git's packs, tokens and Raft's messages are fuzzed beside their
 * code.
 */
import { PassThrough } from 'node:stream';
import { WebSocketReader } from '../../base/encoding/websocket.ts';
import { checkSchedule } from '../../base/formats/cron-schedule.ts';
import { decodeChildren, decodeDer, encodeDer } from '../../base/formats/der/der.ts';
import { decodeEntries } from '../../base/formats/tar/decode.ts';
import { encodeEntry } from '../../base/formats/tar/entry.ts';
import { nanosOf } from '../../kubernetes/api/quantities.ts';
import { decodeObject, encodeObject } from '../../kubernetes/api/schemas/protobuf/codec.ts';
import type { JsonObject } from '../../kubernetes/api/schemas/protobuf/json-value.ts';
import { canonicalQuantity } from '../../kubernetes/api/schemas/quantity.ts';
import { parseFieldSelector } from '../../kubernetes/api/selectors/field-selector.ts';
import { matchesLabels, parseLabelSelector } from '../../kubernetes/api/selectors/label-selector.ts';
import { fromJson } from '../../kubernetes/apiserver/cel/json-values.ts';
import { compileRule, evaluate } from '../../kubernetes/apiserver/cel/rule.ts';
import { dyn } from '../../kubernetes/apiserver/cel/types.ts';
import { firstAt, readJsonPath } from '../../kubernetes/apiserver/custom-resources/served/json-path.ts';
import { readText } from '../../kubernetes/apiserver/handlers/read-body.ts';
import { registry } from '../../kubernetes/apiserver/handlers/testing/open-kind.ts';
import { formatFieldsV1, readFieldsV1 } from '../../kubernetes/apiserver/managed-fields/entries.ts';
import { readSchedule } from '../../kubernetes/controllers/cron-jobs/schedule.ts';
import { readQuestion, writeQuestion } from '../../kubernetes/network/dns/message.ts';
import { openSpdyStreams, SpdyReader, spdyData } from '../../kubernetes/node/engine/spdy.ts';
import { readFrames } from '../../peers/frames.ts';
import { sampleOf } from '../refusals/samples.ts';

export interface Target {
  /** Valid inputs. */
  readonly samples: readonly (string | Uint8Array)[];
  readonly run: (text: string, bytes: Buffer) => unknown;
  /** Matches the errors with which the parser refuses an input. Any other error is a fault. */
  readonly refusal?: RegExp;
}

const pod = sampleOf({ group: '', version: 'v1', kind: 'Pod' }, 'mine', 'team');
const definition = sampleOf(
  { group: 'apiextensions.k8s.io', version: 'v1', kind: 'CustomResourceDefinition' },
  'mine',
  '',
);
const halves = (bytes: Buffer) => [bytes.subarray(0, bytes.length / 2), bytes.subarray(bytes.length / 2)];

export function runExpression(text: string): unknown {
  const compiled = compileRule(text, { variables: { self: dyn }, results: [dyn], hasBind: true });
  return compiled.kind === 'rule' && evaluate(compiled.rule, { self: fromJson(pod) }, { left: 10_000 });
}

function walkDer({ tag, content }: ReturnType<typeof decodeDer>): unknown {
  return tag & 0x20 ? decodeChildren(content).map(walkDer) : content;
}

export const targets = {
  CEL: {
    samples: [
      "self.spec.volumes.all(v, has(v.secret) ? v.name.matches('^[a-z]{1,3}$') : v.?x.orValue(1u) > 0u)",
      "cel.bind(a, {'k': [1, 2]}, '%s %.2f'.format([a, 1.5]).split(' ')[0].substring(1, 2)) + r'\\d' + string(b'\\x41')",
      "(timestamp('2030-01-01T00:00:00Z') + duration('1h5m')).getHours('+01:00') in lists.range(3).sort()",
      "[quantity('1.5Gi').add(1).asInteger(), cidr('fd00::/8').containsIP('::1'), url('https://a:1/?c=d').getQuery(), semver('1.2.3-a')]",
    ],
    run: runExpression,
  },
  protobuf: {
    samples: [pod, definition].map((one) => encodeObject(registry, one as JsonObject)),
    run: (_, bytes) => decodeObject(registry, bytes),
    refusal: /^CodecError/,
  },
  YAML: {
    samples: ['a: &x [1, {b: "c"}]\nd:\n  - *x\n  - <<: {e: 0x1}\nf: !!str |\n  g\n'],
    run: (_, bytes) => readText(bytes, 'yaml'),
    refusal: /^ApiError/,
  },
  'managed fields': {
    samples: ['k:{"name":"a","port":1}', 'v:[1,"a"]', 'i:1', 'f:a'],
    run: (text) => formatFieldsV1(readFieldsV1({ [text]: { '.': {}, 'f:b': {} }, 'v:1': {} })),
    refusal: /^ManagedFieldsError/,
  },
  'label selectors': {
    samples: ['a>1,b.test/c in (d,e),!f,g!=h'],
    run: (text) => matchesLabels(parseLabelSelector(text), { a: '2', 'b.test/c': 'd' }),
    refusal: /^SelectorError/,
  },
  'field selectors': { samples: ['a.b=c\\,d,e!=,f==g'], run: parseFieldSelector, refusal: /^SelectorError/ },
  quantities: {
    samples: ['1.5Gi', '-100m', '12e6', '+.1E-3'],
    run: (text) => [nanosOf(text), nanosOf(canonicalQuantity(text))],
  },
  cron: {
    samples: ['*/20 1-3,7 ? jan-mar/2 mon', '@every 1h1.5s', '@daily'],
    run: (text) => checkSchedule(text) ?? readSchedule(text, null).nextAfter(0),
  },
  JSONPath: {
    samples: ['.spec.volumes[?(@.name=="a")].*', ".spec['containers'][-1].a\\.b[*]"],
    run: (text) => firstAt(readJsonPath(text) ?? [], pod),
  },
  tar: {
    samples: [
      encodeEntry(
        {
          name: 'a'.repeat(300),
          kind: 'file',
          mode: 0o644,
          userId: 0,
          groupId: 0,
          sizeBytes: 0,
          target: '',
          attributes: new Map([['user.a', Buffer.from('b')]]),
        },
        0,
      ),
    ],
    run: (_, bytes) => [...decodeEntries((offset, length) => bytes.subarray(offset, offset + length))],
    refusal: /^TarError/,
  },
  DER: {
    samples: [encodeDer(0x30, encodeDer(0x31, encodeDer(2, Buffer.of(1))), encodeDer(4, Buffer.alloc(130)))],
    run: (_, bytes) => walkDer(decodeDer(bytes)),
    refusal: /^RangeError: .*ASN/,
  },
  DNS: { samples: [writeQuestion('a.team.svc.cluster.local', 1)], run: (_, bytes) => readQuestion(bytes) },
  WebSocket: {
    samples: ['\x02\x81maska\x89\x80mask\x80\xfe\0\x02maskbc\x88\x80mask'],
    run: (_, bytes) => {
      const reader = new WebSocketReader();
      return halves(bytes).map((half) => reader.read(half));
    },
    refusal: /^Error/,
  },
  SPDY: {
    samples: [Buffer.concat([spdyData(1, Buffer.from('abc')), openSpdyStreams([{ a: 'b' }])])],
    run: (_, bytes) => {
      const reader = new SpdyReader();
      return halves(bytes).map((half) => reader.read(half));
    },
  },
  'peer frames': {
    samples: ['\0\0\0\x03one\0\0\0\0\0\0\0\x05three'],
    run: (_, bytes) => {
      const stream = new PassThrough();
      readFrames(stream, 16, {
        onFrame: ({ length }) => {
          if (length > 16) throw new Error('a frame is above the limit');
        },
        onEnd: (error) => {
          if (error && error.name !== 'FrameError') throw error;
        },
      });
      for (const half of halves(bytes)) stream.emit('data', half);
    },
  },
} satisfies Record<string, Target>;
