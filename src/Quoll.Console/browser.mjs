import { execSync } from 'node:child_process';
import { chromium } from 'playwright-core';

/** Starts the system's Chromium, or the one that CHROMIUM names. */
export const launch = () =>
  chromium.launch({
    executablePath: process.env.CHROMIUM ?? execSync('command -v chromium || command -v google-chrome').toString().trim(),
    args: ['--disable-gpu', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run'],
  });
