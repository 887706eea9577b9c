/**
 * Splits user data in MIME format (RFC 2045, 2046), which `cloud-init devel make-mime`, Terraform and some
 * clouds make from several parts. Limits the depth and the number of parts. Pure.
 */
export interface MimePart {
  /** The type in lower case, without its parameters: "text/cloud-config". */
  readonly type: string;
  readonly bytes: Uint8Array;
  /** The number of lines before the part's content in the whole text; 0 if the content was encoded. */
  readonly linesBefore: number;
}

const maxParts = 64;
const maxDepth = 4;

/** Returns the parts of the text. Null if the text is not in MIME format. */
export function splitMime(text: string): readonly MimePart[] | null {
  if (!/^(content-type|mime-version|from [^\n:]*\n)/i.test(text)) return null;
  const parts: MimePart[] = [];
  collectParts(text.replace(/^From [^\n]*\n/, ''), /^From /.test(text) ? 1 : 0, 0, parts);
  return parts;
}

function collectParts(text: string, linesBefore: number, depth: number, parts: MimePart[]): void {
  if (parts.length >= maxParts || depth > maxDepth) return;
  const { headers, body, bodyLine } = splitHead(text);
  const contentType = headers.get('content-type') ?? 'text/plain';
  const type = contentType.split(';')[0]!.trim().toLowerCase();
  const boundary = /boundary\s*=\s*(?:"([^"]+)"|([^\s;]+))/i.exec(contentType)?.slice(1).find(Boolean);
  if (type.startsWith('multipart/') && boundary !== undefined) {
    for (const { content, line } of splitBody(body, boundary))
      collectParts(content, linesBefore + bodyLine + line, depth + 1, parts);
    return;
  }
  const encoding = headers.get('content-transfer-encoding')?.trim().toLowerCase() ?? '7bit';
  const isPlain = !['base64', 'quoted-printable'].includes(encoding);
  parts.push({ type, bytes: decodeBody(body, encoding), linesBefore: isPlain ? linesBefore + bodyLine : 0 });
}

function splitHead(text: string): {
  readonly headers: ReadonlyMap<string, string>;
  readonly body: string;
  /** The number of lines before the body. */
  readonly bodyLine: number;
} {
  const [head = ''] = /^(?:[^\r\n]+\r?\n)*/.exec(text) ?? [];
  const [blank = ''] = /^\r?\n/.exec(text.slice(head.length)) ?? [];
  // A long header continues in lines that begin with a space.
  const lines = head.replaceAll(/\r?\n[ \t]+/g, ' ').split(/\r?\n/);
  const headers = new Map(
    lines.flatMap((line) => {
      const at = line.indexOf(':');
      return at > 0 ? [[line.slice(0, at).trim().toLowerCase(), line.slice(at + 1)] as const] : [];
    }),
  );
  const body = text.slice(head.length + blank.length);
  return { headers, body, bodyLine: (head + blank).split('\n').length - 1 };
}

/**
 * Returns the parts between the boundary lines. Text before the first boundary and after the closing one
 * (`--boundary--`) is ignored, as the RFC says.
 */
function splitBody(body: string, boundary: string): { readonly content: string; readonly line: number }[] {
  const found: { content: string; line: number }[] = [];
  const add = (lines: readonly string[], line: number): void => {
    // The line break before a boundary belongs to the boundary.
    if (found.length < maxParts) found.push({ content: lines.join('\n').replace(/\r$/, ''), line });
  };
  let current: string[] | null = null;
  let since = 0;
  for (const [index, line] of body.split('\n').entries()) {
    const isEnd = line.trimEnd() === `--${boundary}--`;
    if (!isEnd && line.trimEnd() !== `--${boundary}`) {
      current?.push(line);
      continue;
    }
    if (current !== null) add(current, since);
    current = isEnd ? null : [];
    since = index + 1;
    if (isEnd) break;
  }
  if (current !== null) add(current, since);
  return found;
}

function decodeBody(body: string, encoding: string): Uint8Array {
  if (encoding === 'base64') return Buffer.from(body, 'base64');
  if (encoding !== 'quoted-printable') return Buffer.from(body, 'utf8');
  const bytes = body
    .replaceAll(/=[ \t]*\r?\n/g, '')
    .replaceAll(/=([0-9A-F]{2})/gi, (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)));
  return Buffer.from(bytes, 'latin1');
}
