import { execFileSync, execSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { chromium } from 'playwright-core';

const optionsOfChromium = () => ({
  executablePath: process.env.CHROMIUM ?? execSync('command -v chromium || command -v google-chrome').toString().trim(),
  args: ['--disable-gpu', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run'],
});

/** Starts the system's Chromium, or the one that CHROMIUM names. */
export const launch = () => chromium.launch(optionsOfChromium());

/**
 * Starts a Chromium that has imported the CA and the certificate of a client of `quoll init`, as the checklist says.
 * @param {string} client The client's folder.
 * @param {string} home An empty folder for all that the browser stores.
 * @param {{ width: number, height: number }} viewport
 */
export function launchAs(client, home, viewport) {
  const [keys, profile] = [`${home}/.pki/nssdb`, `${home}/profile`];
  for (const folder of [keys, `${profile}/Default`]) mkdirSync(folder, { recursive: true });
  execFileSync('certutil', ['-d', `sql:${keys}`, '-N', '--empty-password']);
  execFileSync('certutil', ['-d', `sql:${keys}`, '-A', '-n', 'ca', '-t', 'C,,', '-i', `${client}/ca.pem`]);
  execFileSync('pk12util', ['-d', `sql:${keys}`, '-i', `${client}/client.p12`, '-w', `${client}/password`]);

  // Nobody is there to choose the certificate in a dialog.
  const exceptions = { auto_select_certificate: { '*,*': { setting: { filters: [{}] } } } };
  writeFileSync(`${profile}/Default/Preferences`, JSON.stringify({ profile: { content_settings: { exceptions } } }));
  const env = { PATH: process.env.PATH ?? '', HOME: home };
  return chromium.launchPersistentContext(profile, { ...optionsOfChromium(), env, viewport, reducedMotion: 'reduce' });
}
