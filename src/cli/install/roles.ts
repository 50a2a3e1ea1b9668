// The programs that can be installed as a service.
import { didYouMean } from '../../core/did-you-mean.ts';
import { invalidArgument, VedetteError } from '../../core/errors.ts';

export const ROLES = ['agent', 'broker', 'dashboard'] as const;
export type Role = (typeof ROLES)[number];

/** A server has all three roles. */
export const SERVER = 'server';
export const CHOICES = [SERVER, ...ROLES] as const;

export const isRole = (word: string | undefined): word is Role => ROLES.some((role) => role === word);

export function noRole(word: string | undefined): VedetteError {
  return invalidArgument('words', `say which service: ${CHOICES.join(', ')}${didYouMean(word ?? '', CHOICES, '')}`);
}

export function checkRoot(): void {
  if (process.getuid?.() !== 0) throw new VedetteError('PERMISSION_DENIED', 'only root can change services; use sudo');
}
