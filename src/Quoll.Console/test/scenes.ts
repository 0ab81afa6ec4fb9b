// What the browser's scenes share. A script's arguments are the address of a console and the superuser's password.
import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import type { Page } from 'playwright-core';
import { launch } from '../browser.mjs';
import type { DeletePlan, Znode } from '../src/answers';

export const HOUR = 3_600_000;

export const [address, password] = process.argv.slice(2) as [string, string];
const browser = await launch();
export let page: Page | undefined;

/** The browser's own questions, such as whether to discard typed text. */
export const questions = { areAccepted: true, asked: [] as string[] };

export async function api<T>(method: string, question: string, body?: object | string): Promise<T> {
  const answer = await fetch(`${address}/api/v1/${question}`, {
    method,
    headers: { Authorization: `digest super:${password}`, 'Content-Type': 'application/json' },
    body: typeof body === 'string' ? body : JSON.stringify(body),
  });
  assert.ok(answer.ok, `${method} ${question}: ${await answer.clone().text()}`);
  return answer.json();
}

type Data = string | object;

const textOf = (data: Data) => (typeof data === 'string' ? data : JSON.stringify(data));
export const read = (path: string) => api<Znode>('GET', `znodes${path}`);
export const dataAt = async (path: string) => atob((await read(path)).data ?? '');
export const set = (path: string, data: Data) => api('PUT', `znodes${path}`, { data: btoa(textOf(data)) });
export const remove = async (path: string) =>
  api('DELETE', `znodes${path}?zxid=${(await api<DeletePlan>('GET', `delete-plan${path}`)).zxid}`);

/** Creates a subtree. Its parents come first. */
export function create(root: string, znodes: Record<string, Data> = {}) {
  const lines = Object.entries({ '': '', ...znodes }).map(([path, data]) => textOf({ path, data: textOf(data) }));
  return api('POST', `import${root}?existing=skip`, lines.join('\n'));
}

export const numbered = (length: number) =>
  Object.fromEntries(Array.from({ length }, (_, i) => [`/n${String(i).padStart(3, '0')}`, '']));

export const inHours = (hours: number) => new Date(Date.now() + hours * HOUR).toISOString();

export function recordOf(last: object, runs?: unknown[]) {
  const run = { due: inHours(0), attempt: 1, by: 'web1:412', outcome: 'succeeded', ...last };
  return { format: 'quoll-job/1', schedule: '@daily', timeZone: 'UTC', next: inHours(24), last: run, runs };
}

export const createJob = (path: string, record: object) =>
  create(path, { '/leader': '', '/leader/a': '', '/record': record });

export async function open(view: string, width = 1280, prepare?: (page: Page) => Promise<unknown>) {
  await page?.close();
  page = await browser.newPage({ viewport: { width, height: 800 }, reducedMotion: 'reduce' });
  page.setDefaultTimeout(Number(process.env.TIMEOUT ?? 60_000));
  page.on('pageerror', error => {
    throw error;
  });
  page.on('dialog', question => {
    questions.asked.push(question.message());
    return questions.areAccepted ? question.accept() : question.dismiss();
  });
  await prepare?.(page);
  await page.goto(`${address}/#/${view}`);
  return page;
}

export const see = (selector: string) => page!.waitForSelector(selector);
export const miss = (selector: string) => page!.waitForSelector(selector, { state: 'detached' });
export const press = (button: string) => page!.getByRole('button', { name: button, exact: true }).last().click();
export const row = (path: string) => `.row[title="${path}"]`;

export async function signIn() {
  await page!.fill('dialog [name=user]', 'super');
  await page!.fill('dialog [name=password]', password);
  await page!.keyboard.press('Enter');
  await see('text=Editing as super');
}

export async function openToEdit(view: string) {
  const page = await open(view);
  await press('Enable editing…');
  await signIn();
  return page;
}

/** Each line of the input names a scene, and is printed when that scene has passed. */
export async function play(scenes: Record<string, () => Promise<void>>) {
  try {
    for await (const scene of createInterface(process.stdin)) {
      await scenes[scene]!();
      console.log(scene);
    }
  } catch (error) {
    console.error(`The page shows: ${(await page?.innerText('body'))?.replace(/\s+/g, ' ')}`);
    throw error;
  } finally {
    await browser.close();
  }
}
