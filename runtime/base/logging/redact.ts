/** Removes credentials from the texts of logs, problems and support bundles. Pure. */

/** Tokens, vouchers, site keys, private keys and JWTs. The lookahead keeps the search for a JWT linear. */
const secretValues =
  /\bt1-[0-9a-f]{8}-[0-9a-f]{32}-[0-9a-f]{32}\b|\bv1\.[\w-]+\.[\w-]{86}\.[\w-]{43}|\bs1\.eyJ[\w-]+|\beyJ(?:\w|-(?!eyJ)){1,8192}\.[\w-]+\.[\w-]+|-----BEGIN [A-Z ]*PRIVATE KEY-----[\s\S]*?-----END [A-Z ]*PRIVATE KEY-----/g;

/** A text may be JSON, so a match never splits an escape sequence. */
const login = /(?<=:\/\/)[^"\\\s/?#]*@/g;
/** The path or query of a URL can be a credential, as for webhooks and ntfy. */
const urlDetails = /(?<=(?:https?|smtps?):\/\/)([^"\\\s/?#]*)([/?#](?:[^"\\\s]|\\[^"n]|\\"(?=\w))*)/gi;
/** The query of a relative URL, or of one that has a space in its path. */
const query = /\?[\w.-]+=[^"\\\s]+/g;
/** Advice uses these hosts to show the form of a URL. */
const placeholder = /^(HOST|SERVICE\.NAMESPACE\.svc)(:PORT)?$/;
/** The punctuation of the sentence stays, and `.sig`, which tells a signature from its file. */
const keptEnding = /(\.sig)?[.,:;)'\]]{0,3}$/;
const mark = '(removed)';

/** Leaves only the scheme, host and port of each URL. A second call changes nothing. */
export function redact(text: string): string {
  return text
    .replace(secretValues, mark)
    .replace(login, '')
    .replace(urlDetails, (whole, host: string, details: string) => {
      const ending = keptEnding.exec(details.replaceAll(mark, 'x'))?.[0];
      return placeholder.test(host) || details === `/${ending}` ? whole : `${host}/${mark}${ending}`;
    })
    .replace(query, `?${mark}`);
}

/**
 * Redacts before the last cut, because half of a credential is not recognised. The first cut limits the
 * work.
 */
export function redactAndCut(text: string, maxCharacters: number): string {
  return cut(redact(cut(text, maxCharacters + 8_192)), maxCharacters);
}

/** A text that was cut ends with an ellipsis, and not with half of a surrogate pair. */
export function cut(text: string, maxCharacters: number): string {
  return text.length <= maxCharacters ? text : `${text.slice(0, maxCharacters - 1).replace(/\p{Cs}$/u, '')}…`;
}
