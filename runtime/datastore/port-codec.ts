/**
 * Encodes the most frequent messages between the threads as bytes. All messages of one turn of the event loop
 * share one buffer, which is transferred. Structured cloning would copy a whole buffer for each key, because
 * a key is often a view of a large buffer.
 */
import type { ByteReader, ByteWriter } from '../base/encoding/bytes.ts';
import { type Change, changeOf } from './state-machine/model.ts';
import { readKeyValue, writeKeyValue } from './state-machine/result-codec.ts';
import type { CorePage, CorePageQuery, LiveChanges } from './store-core.ts';
import { readHint, writeHint } from './value-hint.ts';

export function writePageQuery(writer: ByteWriter, query: CorePageQuery): void {
  const { key, end, revision, maxItems, keysOnly, serializable, count, hint } = query;
  writer.bytes(key).flag(end !== undefined);
  if (end !== undefined) writer.bytes(end);
  writer.whole(revision).whole(maxItems).flag(keysOnly).flag(serializable).flag(count);
  writer.flag(query.withoutLeader === true);
  writer.flag(hint !== undefined);
  if (hint !== undefined) writeHint(writer, hint);
}

export function readPageQuery(reader: ByteReader): CorePageQuery {
  const key = reader.bytes();
  const end = reader.flag() ? reader.bytes() : undefined;
  return {
    key,
    end,
    revision: reader.whole(),
    maxItems: reader.whole(),
    keysOnly: reader.flag(),
    serializable: reader.flag(),
    count: reader.flag(),
    ...(reader.flag() && { withoutLeader: true }),
    hint: reader.flag() ? readHint(reader) : undefined,
  };
}

const pageKinds = ['page', 'compacted', 'future'] as const;

export function writePage(writer: ByteWriter, page: CorePage): void {
  writer.byte(pageKinds.indexOf(page.kind));
  switch (page.kind) {
    case 'page':
      writer
        .whole(page.revision)
        .whole(page.readAt)
        .flag(page.next !== null);
      if (page.next !== null) writer.bytes(page.next);
      writer.flag(page.count !== undefined).whole(page.count ?? 0);
      writer.list(page.items, (item) => writeKeyValue(writer, item));
      break;
    case 'compacted':
      writer.whole(page.oldest);
      break;
    case 'future':
      writer.whole(page.revision);
      break;
  }
}

export function readPage(reader: ByteReader): CorePage {
  const kind = pageKinds[reader.byte()];
  if (kind === 'compacted') return { kind, oldest: reader.whole() };
  if (kind !== 'page') return { kind: 'future', revision: reader.whole() };
  const [revision, readAt] = [reader.whole(), reader.whole()];
  const next = reader.flag() ? reader.bytes() : null;
  const counted = reader.flag();
  const count = reader.whole();
  const items = reader.list(() => readKeyValue(reader));
  return counted ? { kind, revision, readAt, next, items, count } : { kind, revision, readAt, next, items };
}

export function writeLive(writer: ByteWriter, { changes, since, through, gap }: LiveChanges): void {
  writer.whole(since).whole(through).flag(gap);
  writer.list(changes, (change) => {
    writer.flag(change.type === 'put').byte(previousCode(change));
    writeKeyValue(writer, change);
    if (change.previous) writeKeyValue(writer, change.previous);
  });
}

export function readLive(reader: ByteReader): LiveChanges {
  const [since, through, gap] = [reader.whole(), reader.whole(), reader.flag()];
  return { since, through, gap, changes: reader.list(() => readChange(reader)) };
}

/**
 * 0: the previous version was not requested. 1: there was none, or it has been compacted. 2: the previous
 * version follows.
 */
function previousCode({ previous }: Change): 0 | 1 | 2 {
  if (previous === undefined) return 0;
  return previous === null ? 1 : 2;
}

function readChange(reader: ByteReader): Change {
  const type = reader.flag() ? 'put' : 'delete';
  const code = reader.byte();
  const item = readKeyValue(reader);
  return changeOf(type, item, code === 0 ? undefined : code === 1 ? null : readKeyValue(reader));
}
