// Numbers, times and places in the words of the page. Durations are in milliseconds.

const SECOND = 1000,
  MINUTE = 60 * SECOND,
  HOUR = 60 * MINUTE,
  DAY = 24 * HOUR;

/** Keeps a number and its unit on one line. */
const unit = (value: number | string, name: string) => `${value}\u00a0${name}`;

// Not toLocaleString: its first call loads the browser's locale data, which delays the first sight of the page.
export const count = (n: number) => String(Math.round(n)).replace(/\B(?=(\d{3})+$)/g, ',');

export const few = (n: number) => (n >= 100 ? count(n) : String(+n.toPrecision(2)));

export const short = (n: number) => (n >= 999_500 ? unit((n / 1e6).toFixed(1), 'M') : n >= 1e4 ? `${(n / 1000).toFixed(1)}k` : count(n));

export const plural = (n: number, one: string, many = `${one}s`) => `${count(n)} ${n === 1 ? one : many}`;

export const size = (bytes: number) =>
  bytes >= 1e9
    ? unit((bytes / 1e9).toFixed(1), 'GB')
    : bytes >= 1e6
      ? unit((bytes / 1e6).toFixed(1), 'MB')
      : bytes >= 1e4
        ? unit((bytes / 1e3).toFixed(1), 'kB')
        : bytes === 1
          ? '1 byte'
          : unit(count(bytes), 'bytes');

export const time = (ms: number) =>
  ms < SECOND
    ? unit(Math.max(0, ms < 10 ? +ms.toFixed(1) : Math.round(ms)), 'ms')
    : ms < 10 * SECOND
      ? unit(+(ms / SECOND).toFixed(1), 's')
      : ms < 90 * SECOND
        ? unit(Math.round(ms / SECOND), 's')
        : ms < 90 * MINUTE
          ? unit(Math.round(ms / MINUTE), 'min')
          : ms < 2 * DAY
            ? unit(Math.round(ms / HOUR), 'h')
            : unit(Math.round(ms / DAY), 'days');

/** Like time, with the seconds of the first ten minutes: these matter to somebody who waits for a lock. */
export const exact = (ms: number) =>
  ms < 90 * SECOND || ms >= 10 * MINUTE
    ? time(ms)
    : `${unit(Math.floor(ms / MINUTE), 'min')} ${unit(Math.floor((ms % MINUTE) / SECOND), 's')}`;

const two = (n: number) => String(n).padStart(2, '0');

/** The time of day, with the date unless it is today's. */
export function clock(at: number, now = Date.now()) {
  const then = new Date(at),
    today = new Date(now);
  const time = [then.getHours(), then.getMinutes(), then.getSeconds()].map(two).join(':');
  if (then.toDateString() === today.toDateString()) return time;
  return `${then.getFullYear()}-${two(then.getMonth() + 1)}-${two(then.getDate())} ${time}`;
}

/** The address without its port, which says nothing about a client. */
export const host = (address: string) => address.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');

/** Names of servers without their domains and ports, if the rest tells them apart. */
export function shortNames(names: string[]): (name: string) => string {
  const firstLabel = (name: string) => host(name).replace(/^([a-z][^.:]*)\..*/i, '$1');
  return [firstLabel, host].find(cut => new Set(names.map(cut)).size === names.length) ?? (name => name);
}

/** An unknown number is a dash, never a zero. */
export const orDash = (value: number | null | undefined, words: (n: number) => string) => (value == null ? '–' : words(value));
