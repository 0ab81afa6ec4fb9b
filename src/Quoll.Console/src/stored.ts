// What the browser remembers between visits. If it forbids storage, that lasts only until the page is closed.

const unsaved = new Map<string, string>();

export function stored(key: string): string | null {
  try {
    return unsaved.get(key) ?? localStorage.getItem(`quoll.${key}`);
  } catch {
    return null;
  }
}

export function store(key: string, value: string) {
  try {
    localStorage.setItem(`quoll.${key}`, value);
  } catch {
    unsaved.set(key, value);
  }
}
