// Every view has an address behind #, so that it can be sent to a colleague.

export const PAGES = [
  ['overview', 'Overview'],
  ['znodes', 'Znodes'],
  ['recipes', 'Locks and jobs'],
  ['sessions', 'Sessions'],
  ['changes', 'Changes'],
  ['servers', 'Servers'],
  ['load', 'Load'],
  ['memory', 'Memory'],
] as const;

export type Page = (typeof PAGES)[number][0];

/** A page and what stands behind its name: a path such as /app/checkout, or nothing. */
export interface Place {
  page: Page;
  path: string;
  /** The zxid of the change from which the page compares. */
  since?: string;
}

const decode = (part: string) => {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
};

export const encodePath = (path: string) => path.split('/').map(encodeURIComponent).join('/');

export function placeOf(hash: string): Place {
  const [where = '', since] = hash.split('?since='),
    [, name, ...rest] = where.replace(/^#/, '').split('/');
  const page = PAGES.find(([id]) => id === name)?.[0] ?? 'overview';
  const path = rest.length ? `/${rest.map(decode).join('/')}` : '';
  return { page, path: path.length > 1 ? path.replace(/\/+$/, '') : path, since };
}

export const addressOf = (page: Page, path = '') => `#/${page}${encodePath(path)}`;

/** Compares a subtree just before a transaction with its current state. */
export const comparisonOf = (path: string, since: string) => `${addressOf('changes', path === '/' ? '' : path)}?since=${since}`;

export const parentOf = (path: string) => path.slice(0, path.lastIndexOf('/')) || '/';
export const nameOf = (path: string) => path.slice(path.lastIndexOf('/') + 1) || '/';
export const below = (parent: string, name: string) => (parent === '/' ? `/${name}` : `${parent}/${name}`);
