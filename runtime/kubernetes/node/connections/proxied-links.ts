/**
 * Rewrites links in the answers of a proxied server, so that they lead through the proxy. For example,
 * `/page` becomes `/api/v1/namespaces/NAMESPACE/pods/NAME/proxy/page`.
 * (k8s.io/apimachinery/pkg/util/proxy/transport.go) Pure.
 */

export interface ProxiedLocation {
  /** The path of the proxy, without a slash at its end. */
  readonly prefix: string;
  /** Links with one of these hosts lead to the proxied server. Each is written as `HOST` or `HOST:PORT`. */
  readonly hosts: readonly string[];
}

/** Rewrites one link. Relative links and links to other hosts stay unchanged. */
export function proxiedLink(link: string, { prefix, hosts }: ProxiedLocation): string {
  const [, host = '', rest = ''] = /^(?:https?:)?\/\/([^/?#]*)(.*)$/is.exec(link) ?? [];
  if (host !== '' && !hosts.includes(host)) return link;
  const path = host === '' ? link : rest.startsWith('/') ? rest : `/${rest}`;
  // A link that begins with `//` names a host, so it is not a path of the server.
  if (!path.startsWith('/') || path.startsWith('//')) return link;
  const isProxied = path.startsWith(prefix) && /^([/?#]|$)/.test(path.slice(prefix.length));
  return isProxied ? path : `${prefix}${path}`;
}

/** Attributes whose value is a link. */
const linkAttributes: ReadonlySet<string> = new Set([
  'action',
  'background',
  'cite',
  'classid',
  'codebase',
  'data',
  'formaction',
  'href',
  'icon',
  'longdesc',
  'manifest',
  'poster',
  'profile',
  'src',
  'usemap',
]);

/** In these elements, browsers read everything as text, not as tags. */
const textElements = /^<(script|style|textarea|title|xmp)\b/i;
const comment = { begin: '<!--', end: /-->/ };
/** A tag longer than this is forwarded unchanged, because buffering them could fill the memory. */
const maxTag = 64 * 1024;

/** Rewrites the links of an HTML page, piece by piece. Works for all ASCII-compatible encodings. */
export class HtmlLinks {
  readonly #location: ProxiedLocation;
  /** Received text that is not processed yet, because it may continue in the next piece. */
  #rest = '';
  /** Matches the end of the current comment or text element; null outside of them. */
  #end: RegExp | null = null;

  constructor(location: ProxiedLocation) {
    this.#location = location;
  }

  write(piece: Uint8Array): Buffer {
    // Latin-1 has one character for each byte, so the conversion changes no bytes.
    this.#rest += Buffer.from(piece).toString('latin1');
    let written = '';
    for (let done = this.#next(); done !== null; done = this.#next()) written += done;
    return Buffer.from(written, 'latin1');
  }

  /** Returns the remaining text at the end of the page. */
  flush(): Buffer {
    return Buffer.from(this.#rest, 'latin1');
  }

  /** Returns the next complete part; null if this part continues in the next piece. */
  #next(): string | null {
    const text = this.#rest;
    if (text === '') return null;
    if (this.#end !== null) return this.#skip(this.#end);
    const at = text.indexOf('<');
    if (at !== 0) return this.#take(at < 0 ? text.length : at);
    if (text.startsWith(comment.begin)) {
      this.#end = comment.end;
      return this.#take(comment.begin.length);
    }
    if (comment.begin.startsWith(text)) return null;
    if (!/^<[a-z]/i.test(text)) return this.#take(1);
    const [tag] = /^<(?:[^"'>]|"[^"]*"|'[^']*')*>/.exec(text) ?? [];
    if (tag === undefined) return text.length > maxTag ? this.#take(text.length) : null;
    const [, name] = textElements.exec(tag) ?? [];
    if (name !== undefined) this.#end = new RegExp(`</${name}`, 'i');
    this.#take(tag.length);
    return withProxiedLinks(tag, this.#location);
  }

  #skip(end: RegExp): string | null {
    const found = end.exec(this.#rest);
    if (found !== null) {
      this.#end = null;
      return this.#take(found.index + found[0].length);
    }
    // Hold back the last characters, because they may be the first part of the closing tag.
    const kept = 12;
    return this.#rest.length > kept ? this.#take(this.#rest.length - kept) : null;
  }

  #take(length: number): string {
    const taken = this.#rest.slice(0, length);
    this.#rest = this.#rest.slice(length);
    return taken;
  }
}

function withProxiedLinks(tag: string, location: ProxiedLocation): string {
  return tag.replace(
    // The lookbehind tries each name only once. Without it, a long name would take quadratic time.
    /(?<![^\s"'<>/=])([^\s"'<>/=]+)(\s*=\s*)("[^"]*"|'[^']*'|[^\s"'>]+)/g,
    (attribute, name: string, equals: string, value: string) => {
      if (!linkAttributes.has(name.toLowerCase())) return attribute;
      const quote = /^["']/.exec(value)?.[0] ?? '';
      const link = quote === '' ? value : value.slice(1, -1);
      return `${name}${equals}${quote}${proxiedLink(link, location)}${quote}`;
    },
  );
}
